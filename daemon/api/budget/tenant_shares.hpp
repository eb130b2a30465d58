#pragma once

#include "daemon/api/budget/request_limiter.hpp"
#include "daemon/api/budget/shared_memory.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstddef>
#include <map>
#include <mutex>

namespace quorumd::api {

/// Bounds the connections, requests and memory of each keyspace besides `default`. A share is a part of the node's
/// pools, and exists only while its keyspace has connections. Any loop may call it.
class tenant_shares {
 public:
  struct node_limits {
    std::size_t connections_max = 0;
    std::size_t requests_max = 0;
    std::size_t queues_bytes_max = 0;
    std::size_t watches_bytes_max = 0;
  };
  struct share {
    share(std::size_t requests_max, request_limiter& all_requests, shared_memory& all_memory)
        : limiter(requests_max, &all_requests)
        , memory(&all_memory) {}
    request_limiter limiter;
    shared_memory memory;
    std::size_t connections = 0; ///< guarded by the mutex of tenant_shares
  };
  /// A smaller setting counts as this one, because the largest request would never find room.
  static constexpr std::size_t queues_bytes_least = std::size_t{8} * 1024 * 1024;

  tenant_shares(const node_limits& limits, request_limiter& requests, shared_memory& memory)
      : limits_(limits)
      , requests_(requests)
      , memory_(memory) {}

  /// Counts one more connection, until leave(). Null: the keyspace has as many as its settings and part_limit()
  /// allow.
  [[nodiscard]] share* enter(kv::keyspace_id id, const client::keyspace_settings& s);
  void leave(kv::keyspace_id id);
  /// Applies changed settings. Connections beyond a lower limit stay.
  void resize(share& one, const client::keyspace_settings& s) const;

 private:
  const node_limits limits_;
  request_limiter& requests_;
  shared_memory& memory_;
  std::mutex mutex_; // taken when a connection begins or ends
  std::map<kv::keyspace_id, share> shares_;
  std::size_t connections_ = 0; ///< the sum over shares_
};

} // namespace quorumd::api
