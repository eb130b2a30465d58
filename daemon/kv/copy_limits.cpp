#include "daemon/kv/copy_limits.hpp"

#include "consensus/types/copy_prefix.hpp"
#include "consensus/types/number.hpp"
#include "daemon/kv/store.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

namespace quorumd::kv {
namespace {

constexpr const char* member_quota_advice =
    "this member's quota; delete keys at the source, or approve a charter with a larger quota";

std::uint64_t remainder_of(std::uint64_t all, std::uint64_t used) {
  return all - std::min(all, used);
}

/// Visits the puts in all lists.
template <class F>
void each_put(const auto& command_or_operation, const F& f) {
  if (const auto* p = std::get_if<put>(&command_or_operation)) f(*p);
  if (const auto* t = std::get_if<txn>(&command_or_operation))
    for (const auto* list : {&t->success, &t->failure})
      for (const operation& o : *list) each_put(o.what, f);
}

/// The changes that one branch of a transaction may make.
class planned_changes {
 public:
  struct cost {
    std::int64_t growth = 0;
    std::uint64_t charged = 0; ///< to the writer's quota
  };

  explicit planned_changes(const std::vector<operation>& branch) { add(branch, true); }

  [[nodiscard]] const std::set<std::string_view>& marked() const { return marked_; }
  /// An upper bound of the growth that needs no look at the store.
  [[nodiscard]] std::uint64_t put_bytes() const { return put_bytes_; }

  /// The most that the changes under the prefix cost. Only a change that is certain to run frees anything.
  [[nodiscard]] cost cost_under(std::string_view prefix, const store& s, const std::optional<writer_quota>& writer) {
    if (!std::exchange(is_sorted_, true)) std::ranges::sort(changes_, {}, &change::key);
    cost sum;
    auto at = std::ranges::lower_bound(changes_, prefix, {}, &change::key);
    while (at != changes_.end() && at->key.starts_with(prefix)) {
      const std::string_view key = at->key;
      const auto found = s.range({.key = key, .range_end = {}});
      const std::uint64_t before = found && !found->kvs.empty() ? size_of(key, found->kvs.front().value) : 0;
      std::uint64_t after = 0;
      bool is_certain = false;
      for (; at != changes_.end() && at->key == key; ++at) {
        is_certain = is_certain || at->is_certain;
        if (at->sets == nullptr) continue;
        after = std::max(after, at->sets->ignore_value ? before : size_of(key, at->sets->value));
        if (writer) sum.charged += writer->charge(*at->sets);
      }
      if (is_certain || after > before) sum.growth += static_cast<std::int64_t>(after - before);
    }
    return sum;
  }

 private:
  struct change {
    std::string_view key;
    const put* sets; ///< null: a deletion
    bool is_certain;
  };

  static std::uint64_t size_of(std::string_view key, const value_view& value) {
    return key.size() + value.size() + record_overhead;
  }

  void add(const std::vector<operation>& list, bool is_certain) {
    for (const operation& o : list) {
      if (const auto* p = std::get_if<put>(&o.what)) {
        if (p->key.starts_with(mark_keys)) marked_.insert(p->key.substr(mark_keys.size()));
        changes_.push_back({p->key, p, is_certain});
        put_bytes_ += size_of(p->key, p->value);
      } else if (const auto* d = std::get_if<delete_range>(&o.what); d != nullptr && d->range_end.empty()) {
        changes_.push_back({d->key, nullptr, is_certain});
      } else if (const auto* nested = std::get_if<txn>(&o.what)) {
        add(nested->success, is_certain && nested->compares.empty());
        add(nested->failure, false);
      }
    }
  }

  std::vector<change> changes_;
  bool is_sorted_ = false;
  std::set<std::string_view> marked_;
  std::uint64_t put_bytes_ = 0;
};

} // namespace

std::vector<std::string_view> prefixes_of_site(const store& s, const caller& by) {
  const accounts& a = s.accounts();
  if (!a.enabled()) return {};
  const auto who = a.recognise(by);
  const accounts::user* const user = who ? a.user_of(*who) : nullptr;
  if (user == nullptr || user->is_root()) return {};
  std::vector<std::string_view> all;
  for (auto name = user->roles.lower_bound(site_roles); name != user->roles.end() && name->starts_with(site_roles);
       ++name)
    if (const accounts::role* const role = a.find_role(*name))
      for (const account_item::permission& p : role->permissions)
        if (p.type != permission_type::read && can_be_copied(p.key) && p.range_end == prefix_end(p.key))
          all.emplace_back(p.key);
  return all;
}

std::uint64_t put_bytes_under(std::string_view prefix, const command& c) {
  std::uint64_t bytes = 0;
  each_put(c, [&](const put& p) {
    if (p.key.starts_with(prefix)) bytes += p.key.size() + p.value.size() + record_overhead;
  });
  return bytes;
}

bool has_oversized_link_key(const command& c) {
  bool has = false;
  each_put(c, [&](const put& p) { has = has || (p.key.starts_with(link_keys) && p.value.size() > mark_bytes_max); });
  return has;
}

copy_limits::copy_limits(const store& s, std::uint64_t free_bytes, std::uint64_t pending_bytes,
                         std::optional<writer_quota> writer)
    : store_(s)
    , live_bytes_(s.stored_bytes() - s.history_bytes())
    , pending_bytes_(pending_bytes)
    , writer_(std::move(writer)) {
  // In memory, history yields to keys. Further values are assumed not to pack, however well the stored ones did.
  if (free_bytes != UINT64_MAX) capacity_ = s.stored_bytes() + free_bytes;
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
  return parse_number(found->kvs.front().value);
}

std::uint64_t copy_limits::share(std::string_view prefix, std::uint64_t left, std::uint64_t capacity) const {
  return std::min(configured(prefix).value_or(left / 2), remainder_of(left, capacity / 10 + pending_bytes_));
}

std::optional<std::uint64_t> copy_limits::in_store(std::string_view prefix) const {
  if (!capacity_) return configured(prefix);
  return share(prefix, remainder_of(*capacity_, remainder_of(live_bytes_, size_of(prefix))), *capacity_);
}

std::optional<std::uint64_t> copy_limits::of(std::string_view prefix) const {
  if (!writer_) return in_store(prefix);
  const std::uint64_t left = remainder_of(writer_->bytes + size_of(prefix), writer_->used_bytes);
  return std::min(in_store(prefix).value_or(UINT64_MAX), share(prefix, left, writer_->bytes));
}

std::string copy_refusal::message() const {
  const auto exceeds = [this](std::string_view rest) {
    return std::format("the copy would exceed its limit of {} bytes{} in the copy's cluster", limit, rest);
  };
  switch (by) {
  case cause::configured_limit:
    return exceeds("; delete keys at the source, or run 'quorumd link limit'");
  case cause::share_of_store:
    return exceeds(std::format(", its share of storage.quota_bytes and of the memory; delete keys at the source, or {}",
                               is_capped ? "raise those" : "run 'quorumd link limit'"));
  case cause::share_of_writer:
    return exceeds(
        std::format(", its share of {}{}", member_quota_advice, is_capped ? "" : ", or run 'quorumd link limit'"));
  case cause::reserve_of_writer:
    return std::format("the copy would exceed its limit, and use the last tenth of {}", member_quota_advice);
  case cause::nested_copies:
    return describe(errc::mark_invalid);
  case cause::own_keys:
    return "the site's prefix has keys of its own, and no checkpoint. To replace them by a copy, run 'quorumd link "
           "reset --force' in the copy's cluster";
  }
  std::unreachable();
}

copy_refusal copy_limits::beyond(std::string_view prefix, std::uint64_t limit) const {
  using enum copy_refusal::cause;
  const auto in_this_store = limit == configured(prefix) ? configured_limit : share_of_store;
  return {limit == in_store(prefix) ? in_this_store : share_of_writer, limit, configured(prefix) > limit};
}

std::optional<copy_refusal> copy_limits::objection_to(const std::vector<operation>& branch) const {
  planned_changes plan(branch);
  std::string_view outer;
  for (const std::string_view prefix : plan.marked()) {
    const auto limit = can_be_copied(prefix) ? of(prefix) : std::nullopt;
    if (!limit || size_of(prefix) + plan.put_bytes() <= *limit) continue;
    // This bounds the work: each key is looked up once.
    if (!outer.empty() && prefix.starts_with(outer)) return copy_refusal{copy_refusal::cause::nested_copies};
    outer = prefix;
    const auto [growth, charged] = plan.cost_under(prefix, store_, writer_);
    if (growth > 0 && size_of(prefix) + static_cast<std::uint64_t>(growth) > *limit) return beyond(prefix, *limit);
    if (charged != 0 && writer_->used_bytes + charged > writer_->bytes - writer_->bytes / 10)
      return copy_refusal{copy_refusal::cause::reserve_of_writer};
  }
  return std::nullopt;
}

std::optional<copy_refusal> copy_limits::objection_to(const command& c) const {
  const auto* t = std::get_if<txn>(&c);
  if (t == nullptr) return std::nullopt;
  const auto no = objection_to(t->success);
  return no ? no : objection_to(t->failure);
}

bool copy_limits::has_capacity(std::string_view prefix, std::uint64_t bytes) const {
  return size_of(prefix) + bytes <= of(prefix).value_or(UINT64_MAX);
}

std::optional<copy_refusal> copy_limits::objection_to_site(std::string_view prefix, const command& c) const {
  // Only a copy has a running size. A count for each request would let a site stall the leader.
  if (store_.copies() == nullptr || !store_.copies()->all().contains(prefix)) {
    const std::string end = prefix_end(prefix);
    const auto found =
        store_.range({.key = prefix, .range_end = end, .limit = 1, .keys_only = true, .skip_count = true});
    if (!found || !found->kvs.empty()) return copy_refusal{copy_refusal::cause::own_keys};
  }
  const auto exceeds = [&](const std::vector<operation>& branch) {
    const std::int64_t growth = planned_changes(branch).cost_under(prefix, store_, {}).growth;
    return growth > 0 && !has_capacity(prefix, static_cast<std::uint64_t>(growth));
  };
  if (has_capacity(prefix, put_bytes_under(prefix, c))) return std::nullopt;
  const auto* const t = std::get_if<txn>(&c);
  const bool is_beyond = t != nullptr ? exceeds(t->success) || exceeds(t->failure) : exceeds({{std::get<put>(c)}});
  return is_beyond ? std::optional(beyond(prefix, *of(prefix))) : std::nullopt;
}

} // namespace quorumd::kv
