#pragma once

#include "coro/loop.hpp"
#include "daemon/api/auth/guest_status.hpp"
#include "daemon/api/auth/keyspace_pass.hpp"
#include "daemon/api/budget/budget.hpp"
#include "daemon/api/session/client_survey.hpp"
#include "daemon/api/session/emulated.hpp"
#include "daemon/api/session/session_metrics.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {

/// The time limit of a health check without one. It is short because health checkers give up soon.
inline constexpr std::chrono::milliseconds health_patience{1'000};
/// The error for clients beyond limits.clients_max.
inline constexpr const char* too_many_clients =
    "this node has as many clients as limits.clients_max and its memory allow";

class keyspace_hosts;
class keyspace_route;
class live_jwt_keys;
class observer;
struct web_rules;

struct session_options {
  std::chrono::milliseconds timeout_default{5'000}; ///< for requests without a time limit
  std::chrono::milliseconds timeout_max{60'000};
  std::size_t inflight_max = 4'096; ///< requests of one connection
  /// HTTP/2 streams of one connection. Calls that last may use seven eighths of them, so that a put always finds one.
  std::uint32_t streams_max = 32'768;
  /// Memory for one connection: half for requests in flight, half for replies that the socket has not taken.
  std::size_t queue_bytes_max = std::size_t{16} * 1024 * 1024;
  std::size_t request_bytes_max = kv::request_bytes_max; ///< keys and values of one command
  std::size_t txn_operations_max = kv::operations_max;
  /// A range that is not sorted by key fails if its answer takes more. Only in etcd's API.
  std::size_t sorted_bytes_max = std::size_t{64} * 1024 * 1024;
  std::chrono::milliseconds handshake_timeout{10'000};  ///< until the first whole request
  std::chrono::milliseconds progress_interval{600'000}; ///< for watches with progress_notify
  std::chrono::milliseconds slow_request{500};          ///< 0: none is reported
  emulated_etcd etcd{};
  std::shared_ptr<const web_rules> web{}; ///< none: any host is accepted, and no other origin
  bool only_metrics = false;              ///< only health and metrics may be read, no keys
  bool profiles = false;                  ///< this client may take profiles over HTTP
  bool only_health =
      false; ///< this client is beyond limits.clients_max: it may ask for health and status, and is closed soon
  /// The caller of requests that name none: the administrator, or the user of a client certificate.
  node::credentials_ref own{};
  std::optional<kv::admin_level> admin{}; ///< set on the admin socket
  const live_jwt_keys* jwt = nullptr;
  bool open_members_and_renewals = false;           ///< etcd's MemberList and LeaseKeepAlive need no user
  const node::auth_view* open_if_lenient = nullptr; ///< likewise, if this store is lenient
  bool https_clients = false;                       ///< the scheme of the members' client URLs
  bool https_peers = false;                         ///< the scheme of their peer URLs
  std::shared_ptr<const keyspace_route> route{};    ///< null: the members' usual addresses serve this client
  std::shared_ptr<const keyspace_hosts> hosts{};    ///< set if a request's host can name a keyspace

  [[nodiscard]] bool opens_members_and_renewals() const {
    return open_members_and_renewals || (open_if_lenient != nullptr && open_if_lenient->is_lenient());
  }
};

/// The protocol that made a connection's requests. On the connection's loop.
class protocol_events {
 public:
  /// The request was refused before the group got it.
  virtual void refuse(std::uint64_t id, node::request_errc why, std::string_view text) = 0;
  virtual void refuse(std::uint64_t id, const kv::error& why) = 0;
  /// The group may now make a reply that reply_backpressure refused.
  virtual void reply_capacity_freed() = 0;

 protected:
  ~protocol_events() = default;
};

/// The owner of the socket. On the connection's loop.
class connection_events {
 public:
  /// Replies have arrived. The connection must call service::take() at once.
  virtual void replies_arrived() = 0;
  /// The connection's requests or replies take less of its budget than before.
  virtual void capacity_freed() = 0;

 protected:
  ~connection_events() = default;
};

/// The client port gives these to each connection.
struct session_resources {
  coro::loop& loop; ///< the connection's loop
  node::keyspace_host& node;
  shared_budget& shared; ///< the member's, or the tenant's
  session_metrics& measured;
  loop_clients& neighbours; ///< the connections of that loop
  observer& watcher;
  std::shared_ptr<client_profile> profile;
  std::shared_ptr<keyspace_pass> pass{}; ///< for a tenant, it owns `node` and `shared`
};

/// The parts of one `service` share this.
struct session_context : session_resources {
  session_context(session_resources r, session_options o, std::string address, connection_events& c)
      : session_resources(std::move(r))
      , options(std::move(o))
      , client(std::move(address))
      , connection(c) {}

  // Either loop.
  const session_options options;
  const std::string client; ///< its address, for people
  mutable connection_budget budget{shared, options.inflight_max, options.queue_bytes_max};
  guest_status guest{node.auth(), options.admin.has_value() || options.only_metrics};

  // The connection's loop.
  coro::time_point read_at; ///< when the socket was read last
  connection_events& connection;
  protocol_events* protocol = nullptr; ///< see service::attach()
};

} // namespace quorumd::api
