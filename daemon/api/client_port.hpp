#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "daemon/api/auth/invitations.hpp"
#include "daemon/api/auth/keyspace_door.hpp"
#include "daemon/api/budget/budget.hpp"
#include "daemon/api/opening.hpp"
#include "daemon/api/session/connection.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {
class heap_pressure;
}

namespace quorumd::api {

class etcd_paths;
namespace etcd {
class event_encoder;
}

/// The client port serves quorumd's own protocol, etcd's API in gRPC and JSON, and plain HTTP, on TCP ports and on the
/// admin socket. This class accepts the connections, spreads them over the loops, and recognizes each one's protocol by
/// its first bytes. It is the only class that knows all protocols.
///
/// The folders are layers, and each includes only those before it:
///
///     budget    counts what clients make the member hold (budget.hpp)
///     auth      selects a connection's keyspace, and reads its credentials
///     session   a connection and its way to the group, for every protocol (connection.hpp, service.hpp)
///     native    quorumd's own protocol
///     http      health, metrics and profiles
///     etcd      etcd's API (calls/open_calls.hpp)
///
/// A connection is accepted, then arriving until its first bytes, then open. It holds a slot in each state, so no
/// client can use up descriptors or memory. Operators, health checks and monitoring have slots of their own, and reach
/// a member whose clients have taken all others. One timer for each loop checks the deadlines of all its connections.
class client_port {
 public:
  struct options {
    session_options session;
    std::size_t clients_max = 512; ///< connections on the client port
    std::size_t local_clients_more =
        32; ///< further connections from this machine, so that the operator can always connect
    std::size_t health_clients_more = 16; ///< further connections that may only ask for health or status
    /// Connections with TLS that have sent no request yet. OpenSSL may hold 250 KB for each. While there are so many,
    /// further ones wait in the kernel's queue.
    std::size_t handshakes_max = 4096;
    std::size_t inflight_max = 65'536;                              ///< requests of all clients
    std::size_t queues_bytes_max = std::size_t{256} * 1024 * 1024;  ///< for requests and replies of all clients
    std::size_t watches_bytes_max = std::size_t{256} * 1024 * 1024; ///< for watches and waiting calls of all clients
    std::shared_ptr<const node::route_table> routes = std::make_shared<node::route_table>();
    node::heap_pressure* memory = nullptr; ///< the process's memory; null: only `clients_max` limits connections
  };
  /// At most so many connections to listen.metrics.
  static constexpr std::size_t metrics_connections_max = 64;
  /// At most so many refused connections stay open while their clients read the reason. The port accepts no further
  /// connection meanwhile.
  static constexpr std::size_t closing_max = 16;
  /// Returns the rights of a local socket's user, or nothing to refuse that user.
  using user_rights = std::function<std::optional<kv::admin_level>(const coro::credentials&)>;

  /// Connections are accepted on the loop `home`.
  client_port(coro::loop& home, std::vector<coro::loop*> loops, node::keyspace_host& n, options o, observer& watcher);
  ~client_port();

  // On the home loop.
  /// Serves the acceptor's connections. It may be called for several acceptors. The admin socket passes `rights_of`.
  void serve(std::unique_ptr<coro::acceptor> a, user_rights rights_of = {});
  /// As serve(), but all connections belong to this keyspace, unless the name is empty.
  void serve_keyspace(std::unique_ptr<coro::acceptor> a, std::string keyspace);
  /// As serve(), but for monitoring: only HTTP/1.1, and only health and metrics.
  void serve_metrics(std::unique_ptr<coro::acceptor> a);
  /// Accepts no more connections and reads no more requests.
  [[nodiscard]] coro::task<void> stop_reading();
  /// Waits until every answer is written, at most for that time, and then ends every session.
  [[nodiscard]] coro::task<void> stop(coro::duration at_most);

  [[nodiscard]] std::size_t connections() const {
    return connections_.used() + health_connections_.used() + metrics_connections_.used();
  }
  /// Bytes that requests and replies of all clients take.
  [[nodiscard]] std::size_t held_bytes() const {
    return budget_.request_bytes.used() + budget_.renewal_bytes.used() + budget_.reply_bytes.used();
  }
  /// Bytes that watches and waiting calls of all clients take.
  [[nodiscard]] std::size_t watched_bytes() const { return budget_.watch_bytes.used(); }
  /// Sets the source of metrics. Call it before serve().
  void set_reporter(reporter& r) { reporter_ = &r; }
  /// Sets the source of the keyspaces besides `default`. Call it before serve().
  void set_directory(const node::keyspace_directory& d) { door_.set_directory(d); }
  /// Sets the source of profiles. Call it before serve(). Users of the admin socket may take them, and clients over
  /// HTTP with session_options::profiles.
  void set_profiler(profiler& p) { profiler_ = &p; }
  [[nodiscard]] const client_survey& survey() const { return survey_; }
  [[nodiscard]] invitations& invited() { return invited_; }
  /// Adds the measurements of the sessions on the calling loop.
  void add_to(session_metrics& sum) const;
  /// Requests of all clients that are in flight.
  [[nodiscard]] std::size_t requests() const { return budget_.requests.used(); }

 private:
  /// The rules of one acceptor.
  struct listener {
    user_rights rights_of{};
    bool is_for_metrics = false;
    std::string keyspace{}; ///< empty: its clients select one
    std::uint16_t port = 0;
    /// The keyspace's share of the connections that have sent no request yet. Null without a keyspace.
    std::unique_ptr<pool> arrivals{};
  };
  /// A connection whose protocol is not known yet.
  struct newcomer {
    coro::stream& stream;
    coro::time_point since;
    coro::time_point until;      ///< when it is closed if it stays silent
    bool dismissed = false;      ///< it was closed and logged
    bool refused = false;        ///< it was logged, and may still read the reason
    const pool* share = nullptr; ///< listener::arrivals
  };
  /// The connections of one loop.
  struct loop_state : loop_clients {
    explicit loop_state(coro::loop& l)
        : loop_clients(l)
        , sessions(l)
        , checking(l) {}
    coro::task_group sessions;
    coro::task_group checking;     ///< joined after `sessions`
    std::list<newcomer*> arriving; ///< in the order of arrival
    session_metrics measured;
    bool closing = false;
    bool is_checked = false;
  };
  void accept_at(std::unique_ptr<coro::acceptor> a, listener at);
  coro::task<void> run_accepting(std::shared_ptr<coro::acceptor> a, const listener* at);
  void admit(loop_state& p, std::unique_ptr<coro::stream> s, const listener& at, reservation arrival);
  void admit_to_metrics(loop_state& p, std::unique_ptr<coro::stream> s, const listener& at);
  coro::task<void> turn_away(std::unique_ptr<coro::stream> s, wire::request_errc why, std::string text,
                             reservation slot);
  coro::task<void> run_checks(loop_state* p);
  coro::task<void> serve_counted(loop_state* p, std::unique_ptr<coro::stream> s, session_options o, const listener* at,
                                 reservation slot, reservation arrival);
  [[nodiscard]] coro::task<std::unique_ptr<connection>> welcome(loop_state* p, std::unique_ptr<coro::stream> s,
                                                                session_options o, const listener* at);
  [[nodiscard]] coro::task<void> refuse(loop_state* p, coro::stream* s, opening begun, keyspace_door::refusal why);
  [[nodiscard]] std::unique_ptr<connection> open_session(loop_state& p, std::unique_ptr<coro::stream> s,
                                                         session_options o, const opening& begun,
                                                         const keyspace_door::entry& e);
  [[nodiscard]] coro::task<void> hand_out_invitation(loop_state* p, coro::stream* s);
  void schedule_checks(loop_state& p);
  void check_all(loop_state& p);

  [[nodiscard]] bool slots_are_scarce() const;
  void shed_connections(loop_state& p);
  coro::task<void> tell_connections(void (connection::*what)());

  coro::loop& home_;
  node::keyspace_host& node_;
  const options options_;
  observer& observer_;
  member_budget budget_;
  // Slots of connections. Only the home loop takes them, except those of handshakes.
  pool connections_; ///< its limit depends on the client and on the memory: see admit()
  pool health_connections_{options_.health_clients_more};
  pool metrics_connections_{metrics_connections_max};
  pool handshakes_{options_.handshakes_max};
  pool closing_{closing_max};
  pool arrivals_; ///< the parent of all listener::arrivals
  keyspace_door door_;
  invitations invited_;
  reporter* reporter_ = nullptr;
  profiler* profiler_ = nullptr;
  std::vector<etcd::event_encoder> events_; ///< one for each group, used on its loop
  std::unique_ptr<const etcd_paths> paths_;
  std::vector<std::unique_ptr<loop_state>> loops_;
  client_survey survey_;
  /// It begins at a random number, so an id is unlikely to name a connection of another member or start.
  std::atomic<std::uint64_t> last_id_{node_.self().boot.value() % (std::uint64_t{1} << 47)};
  std::size_t next_loop_ = 0;
  coro::task_group accepting_;
  std::vector<std::shared_ptr<coro::acceptor>> acceptors_;
  std::list<listener> listeners_; ///< the loops of the connections read its elements
};

} // namespace quorumd::api
