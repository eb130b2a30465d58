#include "daemon/api/budget/budget.hpp"

#include <algorithm>

namespace quorumd::api {
namespace {

/// One connection gets up to half. Beyond this limit, each connection still gets one.
constexpr std::size_t renewals_max = 1024;

pool child_of(shared_budget* member, pool shared_budget::* which) {
  return pool(0, member != nullptr ? &(member->*which) : nullptr, pool::sharing::fair);
}

std::size_t tenant_limit(std::uint64_t setting, std::size_t member_limit) {
  const std::size_t quarter = std::max<std::size_t>(member_limit / 4, 1);
  return setting == 0 || setting > quarter ? quarter : static_cast<std::size_t>(setting);
}

} // namespace

shared_budget::shared_budget(const budget_limits& limits, shared_budget* of_member)
    : parent(of_member)
    , tenant_connections(child_of(parent, &shared_budget::tenant_connections))
    , requests(child_of(parent, &shared_budget::requests))
    , request_bytes(child_of(parent, &shared_budget::request_bytes))
    , renewals(child_of(parent, &shared_budget::renewals))
    , renewal_bytes(child_of(parent, &shared_budget::renewal_bytes))
    , reply_bytes(child_of(parent, &shared_budget::reply_bytes))
    , reply_estimates(child_of(parent, &shared_budget::reply_estimates))
    , join_bytes(child_of(parent, &shared_budget::join_bytes))
    , watch_bytes(child_of(parent, &shared_budget::watch_bytes)) {
  set_limits(limits);
}

void shared_budget::set_limits(const budget_limits& limits) {
  tenant_connections.set_limit(limits.connections);
  requests.set_limit(limits.requests);
  request_bytes.set_limit(limits.queue_bytes / 2);
  renewals.set_limit(parent == nullptr ? renewals_max : renewals_max / 4);
  renewal_bytes.set_limit(limits.queue_bytes / 8);
  reply_bytes.set_limit(limits.queue_bytes - limits.queue_bytes / 2);
  join_bytes.set_limit(reply_bytes.own_limit());
  watch_bytes.set_limit(limits.watch_bytes);
}

bool shared_budget::admits_estimate() const {
  return reply_bytes.used() + reply_estimates.used() < reply_bytes.limit() &&
         (parent == nullptr || parent->admits_estimate());
}

bool shared_budget::admits_small_reply() const {
  const std::size_t limit = reply_bytes.limit();
  return reply_bytes.used() < limit + limit / 8 && (parent == nullptr || parent->admits_small_reply());
}

bool shared_budget::is_overdrawn() const {
  constexpr std::size_t excess_min = std::size_t{8} << 20; // a few replies exceed a small pool
  const std::size_t limit = reply_bytes.own_limit();
  return reply_bytes.used() > limit + std::max(limit / 2, excess_min) || (parent != nullptr && parent->is_overdrawn());
}

budget_limits member_budget::limits_of(const client::keyspace_settings& s) const {
  return {.connections = tenant_limit(s.connections_max, limits_.connections),
          .requests = tenant_limit(0, limits_.requests),
          .queue_bytes = std::max(tenant_limit(s.queues_bytes_max, limits_.queue_bytes), tenant_queue_bytes_min),
          .watch_bytes = tenant_limit(s.watches_bytes_max, limits_.watch_bytes)};
}

std::optional<member_budget::tenant_slot> member_budget::connect(kv::keyspace_id tenant,
                                                                 const client::keyspace_settings& s) {
  QUORUMD_INVARIANT(bool(tenant), "the keyspace 'default' uses the member's budget");
  tenant_slot slot{.budget = budget_of(tenant), .connection = {}};
  slot.budget->set_limits(limits_of(s));
  slot.connection = slot.budget->tenant_connections.try_reserve();
  if (!slot.connection) return std::nullopt;
  return slot;
}

std::shared_ptr<shared_budget> member_budget::budget_of(kv::keyspace_id tenant) {
  const auto forget = [this, tenant](shared_budget* budget) {
    delete budget;
    const std::lock_guard lock(mutex_);
    // A new connection may have made another budget meanwhile.
    if (const auto known = tenants_.find(tenant); known != tenants_.end() && known->second.expired())
      tenants_.erase(known);
  };
  const std::lock_guard lock(mutex_);
  std::weak_ptr<shared_budget>& known = tenants_[tenant];
  std::shared_ptr<shared_budget> budget = known.lock();
  if (!budget) known = budget = std::shared_ptr<shared_budget>(new shared_budget({}, this), forget);
  return budget;
}

} // namespace quorumd::api
