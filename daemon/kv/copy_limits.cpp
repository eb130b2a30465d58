#include "daemon/kv/copy_limits.hpp"

#include "daemon/kv/store.hpp"

#include <algorithm>
#include <charconv>
#include <map>

namespace quorumd::kv {
namespace {

/// The largest size that a transaction may give to each key that it names.
using planned_sizes = std::map<std::string_view, std::uint64_t>;

void plan_sizes(const txn& t, planned_sizes& sizes) {
  for (const auto* list : {&t.success, &t.failure})
    for (const operation& o : *list) {
      if (const auto* p = std::get_if<put>(&o.what); p != nullptr && !p->ignore_value)
        sizes[p->key] = std::max<std::uint64_t>(sizes[p->key], p->key.size() + p->value.size() + record_overhead);
      if (const auto* d = std::get_if<delete_range>(&o.what)) sizes.try_emplace(d->key, 0);
      if (const auto* nested = std::get_if<txn>(&o.what)) plan_sizes(*nested, sizes);
    }
}

std::uint64_t planned_growth(const store& s, const planned_sizes& sizes, std::string_view prefix) {
  std::uint64_t before = 0;
  std::uint64_t after = 0;
  for (auto at = sizes.lower_bound(prefix); at != sizes.end() && at->first.starts_with(prefix); ++at) {
    after += at->second;
    if (const auto found = s.range({.key = at->first, .range_end = {}}); found && !found->kvs.empty())
      before += at->first.size() + found->kvs.front().value.size() + record_overhead;
  }
  return after - std::min(before, after);
}

} // namespace

copy_limits::copy_limits(const store& s, std::uint64_t free_bytes, std::uint64_t pending_bytes)
    : store_(s)
    , live_bytes_(s.stored_bytes() - s.history_bytes())
    , pending_bytes_(pending_bytes) {
  if (free_bytes != UINT64_MAX) capacity_ = s.stored_bytes() + free_bytes; // in memory, history yields to keys
  if (const auto& set = s.settings(); set && set->quota_bytes > set->history_bytes_max)
    capacity_ = std::min(capacity_.value_or(UINT64_MAX), set->quota_bytes - set->history_bytes_max);
}

std::uint64_t copy_limits::size_of(std::string_view prefix) const {
  return store_.copies() == nullptr ? 0 : store_.copies()->bytes_of(prefix);
}

std::optional<std::uint64_t> copy_limits::configured(std::string_view prefix) const {
  const std::string key = limit_key_of(prefix);
  const auto found = store_.range({.key = key, .range_end = {}});
  if (!found || found->kvs.empty()) return std::nullopt;
  const std::string_view digits = found->kvs.front().value;
  std::uint64_t bytes = 0;
  const auto [end, wrong] = std::from_chars(digits.data(), digits.data() + digits.size(), bytes);
  return wrong == std::errc() && end == digits.data() + digits.size() ? std::optional(bytes) : std::nullopt;
}

std::optional<std::uint64_t> copy_limits::of(std::string_view prefix) const {
  if (!capacity_) return configured(prefix);
  const auto less = [](std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); };
  const std::uint64_t left = less(*capacity_, less(live_bytes_, size_of(prefix)));
  return std::min(configured(prefix).value_or(left / 2), less(left, *capacity_ / 10 + pending_bytes_));
}

std::string copy_limits::objection_to(const command& c) const {
  const auto* t = std::get_if<txn>(&c);
  if (t == nullptr) return {};
  planned_sizes sizes;
  plan_sizes(*t, sizes);
  std::string_view prefix;
  for (auto at = sizes.lower_bound(mark_keys); at != sizes.end() && at->first.starts_with(mark_keys); ++at) {
    const std::string_view next = at->first.substr(mark_keys.size());
    if (!can_be_copied(next) || (!prefix.empty() && next.starts_with(prefix))) continue; // the store refuses it
    prefix = next;
    const std::uint64_t growth = planned_growth(store_, sizes, prefix);
    const auto limit = of(prefix);
    if (growth == 0 || !limit || size_of(prefix) + growth <= *limit) continue;
    return "the copy would exceed its limit of " + std::to_string(*limit) + " bytes" +
           (limit == configured(prefix) ? "" : ", its share of storage.quota_bytes and of the memory") +
           "; delete keys at the source, or " +
           (configured(prefix) > limit ? "raise those" : "run 'quorumd link limit'") + " in the copy's cluster";
  }
  return {};
}

} // namespace quorumd::kv
