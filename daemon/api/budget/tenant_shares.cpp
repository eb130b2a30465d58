#include "daemon/api/budget/tenant_shares.hpp"

#include "daemon/api/budget/part_limit.hpp"

#include <algorithm>
#include <cstdint>

namespace quorumd::api {
namespace {

std::size_t tenant_limit(std::uint64_t setting, std::size_t node_limit) {
  const std::size_t quarter = std::max<std::size_t>(node_limit / 4, 1);
  return setting == 0 || setting > quarter ? quarter : static_cast<std::size_t>(setting);
}

} // namespace

tenant_shares::share* tenant_shares::enter(kv::keyspace_id id, const client::keyspace_settings& s) {
  const std::lock_guard lock(mutex_);
  const auto [at, is_new] = shares_.try_emplace(id, tenant_limit(0, limits_.requests_max), requests_, memory_);
  share& one = at->second;
  const std::size_t own_max = tenant_limit(s.connections_max, limits_.connections_max);
  if (one.connections >= part_limit(one.connections, own_max, connections_, limits_.connections_max)) {
    if (is_new) shares_.erase(at);
    return nullptr;
  }
  if (is_new) resize(one, s);
  ++one.connections;
  ++connections_;
  return &one;
}

void tenant_shares::leave(kv::keyspace_id id) {
  const std::lock_guard lock(mutex_);
  --connections_;
  if (--shares_.at(id).connections == 0) shares_.erase(id);
}

void tenant_shares::resize(share& one, const client::keyspace_settings& s) const {
  one.memory.resize(std::max(tenant_limit(s.queues_bytes_max, limits_.queues_bytes_max), queues_bytes_least),
                    tenant_limit(s.watches_bytes_max, limits_.watches_bytes_max));
}

} // namespace quorumd::api
