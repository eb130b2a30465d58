#include "daemon/kv/copies.hpp"

#include "daemon/kv/change_log.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

namespace quorumd::kv {
namespace {

/// Calls `f(key, range_end, is_put)` for each put and deletion in the lists that run. Returns the rest of `decided`.
template <class F>
std::span<const bool> each_change(const txn& t, std::span<const bool> decided, const F& f) {
  const bool succeeded = decided.front();
  decided = decided.subspan(1);
  for (const operation& o : succeeded ? t.success : t.failure) {
    if (const auto* p = std::get_if<put>(&o.what)) f(p->key, std::string_view(), true);
    if (const auto* d = std::get_if<delete_range>(&o.what)) f(d->key, d->range_end, false);
    if (const auto* nested = std::get_if<txn>(&o.what)) decided = each_change(*nested, decided, f);
  }
  return decided;
}

std::uint64_t copied_bytes(const record& r) {
  return r.live() ? r.key().size() + r.newest().size() + record_overhead : 0;
}

} // namespace

void copies::note_mark(const record& r, const key_tree& keys) {
  const std::string_view prefix = r.key().substr(mark_keys.size());
  if (!r.live() || !can_be_copied(prefix)) {
    marks_.erase(prefix);
    return;
  }
  keys_ = &keys;
  marks_.try_emplace(prefix, copy{&r});
}

void copies::replace(const record& to) {
  if (!to.key().starts_with(mark_keys)) return;
  const std::string_view prefix = to.key().substr(mark_keys.size());
  if (const auto known = marks_.extract(prefix)) marks_.try_emplace(prefix, copy{&to, known.mapped().bytes});
}

std::uint64_t copies::bytes_of(std::string_view prefix) const {
  const auto found = marks_.find(prefix);
  if (found == marks_.end()) return 0;
  std::optional<std::uint64_t>& bytes = found->second.bytes;
  if (bytes) return *bytes;
  bytes = 0;
  for (auto at = keys_->lower_bound(prefix); at != keys_->end() && at->key().starts_with(prefix); ++at)
    *bytes += copied_bytes(*at);
  return *bytes;
}

void copies::count(const record& r, bool adds) {
  const auto after = marks_.upper_bound(r.key());
  if (after == marks_.begin()) return;
  auto& [prefix, c] = *std::prev(after);
  if (c.bytes && r.key().starts_with(prefix))
    c.bytes = adds ? *c.bytes + copied_bytes(r) : *c.bytes - std::min(*c.bytes, copied_bytes(r));
}

copies::marks::const_iterator copies::from(std::string_view key) const {
  const auto after = marks_.upper_bound(key);
  return after != marks_.begin() && key.starts_with(std::prev(after)->first) ? std::prev(after) : after;
}

result<void> copies::check_change(std::string_view key, std::string_view range_end,
                                  std::span<const std::string_view> marked) const {
  if (!range_end.empty() && !below(key, range_end)) return {};
  for (auto at = from(key); at != marks_.end(); ++at) {
    const auto& [prefix, c] = *at;
    if (!key.starts_with(prefix) && (range_end.empty() || !below(prefix, range_end))) break;
    if (!std::ranges::binary_search(marked, prefix)) return error(errc::is_copy, c.mark->newest().create());
  }
  return {};
}

result<void> copies::check(const put& p) const {
  if (!p.key.starts_with(mark_keys)) return check_change(p.key, {});
  const std::string_view prefix = p.key.substr(mark_keys.size());
  return check_marks({&prefix, 1});
}

result<void> copies::check(const txn& t, std::span<const bool> decided) const {
  std::vector<std::string_view> marked;
  each_change(t, decided, [&](std::string_view key, std::string_view, bool is_put) {
    if (is_put && key.starts_with(mark_keys)) marked.push_back(key.substr(mark_keys.size()));
  });
  std::ranges::sort(marked);
  result<void> ok = check_marks(marked);
  each_change(t, decided, [&](std::string_view key, std::string_view range_end, bool) {
    if (ok) ok = check_change(key, range_end, marked);
  });
  return ok;
}

result<void> copies::check_marks(std::span<const std::string_view> marked) const {
  const auto fits = [this](std::string_view prefix) {
    const auto near = from(prefix);
    return can_be_copied(prefix) && (near == marks_.end() || near->first == prefix || !overlap(near->first, prefix));
  };
  if (std::ranges::all_of(marked, fits) && std::ranges::adjacent_find(marked, overlap) == marked.end()) return {};
  return error(errc::mark_invalid);
}

} // namespace quorumd::kv
