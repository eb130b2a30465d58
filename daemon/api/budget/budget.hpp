#pragma once

#include "daemon/api/budget/memory_queue.hpp"
#include "daemon/api/budget/pool.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace quorumd::api {

/// The budgets bound everything that clients can make a member hold, before the memory is taken.
///
///     member_budget             the keys under `limits` in the configuration
///     ├── connection_budget     a client of `default`
///     └── shared_budget         a tenant: at most a quarter of the member, and a fair share beside other tenants
///         └── connection_budget
///
/// Each level has a `pool` for each resource, whose parent is the same pool of the level above. A holder keeps a
/// `reservation`, so no path can forget to return it.
///
/// The budgets only count. Two classes decide by their counts: admission_control for requests, on the connection's
/// loop, and reply_backpressure for replies, on the group's loop. Both follow one rule: a connection may hold as much
/// as its shared pool has left, up to its own limit. So a few clients may hold much, and many leave some for the next.
///
/// Requests and replies have separate pools, because waiting requests must not prevent the replies that would end
/// them. Watches have a third, because they stay. Renewals have their own, because no load may end a lease.

/// No pool counts an empty buffer of a connection, so it keeps only this much memory.
inline constexpr std::size_t idle_buffer_bytes = std::size_t{16} * 1024;

struct budget_limits {
  std::size_t connections = 0;
  std::size_t requests = 0;
  std::size_t queue_bytes = 0; ///< half for requests, half for replies, and a further eighth for renewals
  std::size_t watch_bytes = 0;
};

/// The pools that all connections of a member or of a tenant share. Any loop may use them.
struct shared_budget {
  /// A tenant's budget has the member's as its parent.
  explicit shared_budget(const budget_limits& limits, shared_budget* of_member = nullptr);
  void set_limits(const budget_limits& limits);

  /// Whether a reply that cannot wait once it has begun may begin.
  [[nodiscard]] bool admits_estimate() const;
  /// Whether small replies may still be made. They may exceed `reply_bytes` by an eighth.
  [[nodiscard]] bool admits_small_reply() const;
  /// Whether the replies take far more than they may, because estimates were too low.
  [[nodiscard]] bool is_overdrawn() const;

  shared_budget* const parent;
  pool tenant_connections;     ///< the client port counts the connections of `default`
  pool requests;               ///< in flight
  pool request_bytes;          ///< in flight, or being received
  pool renewals;               ///< renewals of leases in flight, which count in no other pool
  pool renewal_bytes;          ///< renewals that are not yet taken, and do not fit `request_bytes`
  pool reply_bytes;            ///< made, and not yet taken by a socket
  pool reply_estimates;        ///< often far too high, so they hold back only further estimates
  pool join_bytes;             ///< for large watch responses, while they are joined from their parts
  pool watch_bytes;            ///< watches, and other calls that last
  memory_queue large_requests; ///< they wait for `request_bytes`
};

/// The root of the budgets. It has a budget for each tenant with connections. Any loop may use it.
class member_budget : public shared_budget {
 public:
  /// One connection's part in its tenant's budget.
  struct tenant_slot {
    std::shared_ptr<shared_budget> budget;
    reservation connection;
  };

  /// A smaller setting counts as this one, because the largest request would never fit.
  static constexpr std::size_t tenant_queue_bytes_min = std::size_t{8} * 1024 * 1024;

  explicit member_budget(const budget_limits& limits)
      : shared_budget(limits)
      , limits_(limits) {}

  /// Nothing: the tenant has as many connections as its settings allow, or as the other tenants leave to it.
  [[nodiscard]] std::optional<tenant_slot> connect(kv::keyspace_id tenant, const client::keyspace_settings& s);
  [[nodiscard]] budget_limits limits_of(const client::keyspace_settings& s) const;

 private:
  [[nodiscard]] std::shared_ptr<shared_budget> budget_of(kv::keyspace_id tenant);

  const budget_limits limits_;
  std::mutex mutex_; ///< taken when a tenant's connection begins, and when its last one ends
  std::map<kv::keyspace_id, std::weak_ptr<shared_budget>> tenants_;
};

/// The pools of one connection. Its other memory comes straight from `shared`.
struct connection_budget {
  connection_budget(shared_budget& above, std::size_t requests_max, std::size_t queue_bytes_max)
      : shared(above)
      , requests(requests_max, &above.requests)
      , request_bytes(queue_bytes_max / 2, &above.request_bytes)
      , buffered_bytes(SIZE_MAX, &above.request_bytes)
      , renewals(SIZE_MAX, &above.renewals)
      , renewal_bytes(SIZE_MAX, &above.renewal_bytes)
      , reply_bytes(queue_bytes_max / 2, &above.reply_bytes) {}

  shared_budget& shared;
  pool requests;
  pool request_bytes; ///< also cursors of answers in pages, so that they never hold back their pages
  /// Requests that are incomplete or not yet taken. They must not count in `request_bytes`, because the connection
  /// stops taking requests while that pool is full.
  pool buffered_bytes;
  pool renewals;
  pool renewal_bytes;
  pool reply_bytes;
  pool long_calls; ///< it has no limit, because their memory in `watch_bytes` bounds them
};

} // namespace quorumd::api
