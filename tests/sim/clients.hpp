#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/checkers/history.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/etcd/callers.hpp"
#include "tests/sim/port_clients.hpp"
#include "tests/sim/renewals.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// The clients of a run. Each one sends one request at a time, and records requests and answers. Half of them ask
/// random nodes. The others use the client port, through a library that finds a node. Some use sessions: they repeat a
/// write whose outcome is unknown, and it still counts as one operation.
class clients final : private node::reply_sink {
 public:
  clients(scheduler& s, cluster& c, renewals& r, const plan& p, counters& n);

  void start();
  /// Runs this many more operations, now with patience.
  void go_on(std::uint64_t operations) {
    operations_max_ = history_.size() + operations;
    patient_ = true;
  }
  /// Starts no new operations.
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const;
  /// The longest time for one operation. A client in a session tries several times, each with a deadline of its own.
  [[nodiscard]] coro::duration operation_most() const;
  /// Reads everything at each node, linearizably.
  void read_everywhere();
  /// The node is gone, so the clients get no answers from it.
  void node_gone(node_id id);

  [[nodiscard]] const std::vector<operation>& history() const { return history_; }
  /// The operations whose commands created each revision, according to the committed log.
  [[nodiscard]] std::map<std::uint64_t, std::vector<std::uint64_t>> made_by() const;
  [[nodiscard]] std::uint64_t acknowledged_writes() const { return acknowledged_writes_; }
  /// Call it at the end of a run.
  void gather(counters& into) const { port_.gather(into); }

 private:
  struct client {
    std::uint32_t number = 0;
    std::uint32_t generation = 0; ///< number of its current operation
    bool busy = false;
    node_id asked; ///< 0: any node, through the client port
    coro::time_point deadline;
    /// The deadline that the node got, by its clock. shown() gives a later one if the node wakes early from a sleep.
    coro::time_point shown_deadline;
    std::size_t current = 0;   ///< position in the history
    std::uint64_t command = 0; ///< hash of the command that it sent
    kv::session_call call;     ///< its newest command; without a session if it has none
    std::optional<std::pair<kv::session_call, std::size_t>>
        settled;        ///< an earlier command, and its position in the history
    unsigned tries = 0; ///< failed attempts of its current operation
    enum class doing : std::uint8_t { operation, opening, asking_again } what = doing::operation;
    struct told_revision {
      std::uint64_t start = 0; ///< the node's start
      std::uint64_t revision = 0;
    };
    std::map<node_id, told_revision> told; ///< by each node
  };

  void think(client& c);
  void next(client& c);
  [[nodiscard]] node_id some_node();
  [[nodiscard]] bool by_api(const client& c) const { return c.number >= plan_.load.clients; }
  [[nodiscard]] bool by_port(const client& c) const { return plan_.load.lines != 0 && ((c.number + 1) / 2) % 2 == 1; }
  [[nodiscard]] std::uint64_t line_of(const client& c) const { return c.number / 2 % plan_.load.lines; }
  [[nodiscard]] std::optional<node_id> whom(const client& c);
  [[nodiscard]] node_id own_member(const client& c) const;
  void watch(client& c);
  [[nodiscard]] coro::time_point shown(const client& c, coro::time_point when);
  void ask(client& c, node_id at, operation o);
  void send_write(client& c, const operation& o);
  void send_command(client& c, const kv::command& command);
  void send_read(client& c, const operation& o);
  // Sessions (client_sessions.cpp).
  [[nodiscard]] bool has_sessions(const client& c) const { return c.number < plan_.load.session_clients; }
  /// They outlast the run, so only a Byzantine member could end them.
  [[nodiscard]] bool has_long_sessions(const client& c) const { return plan_.charter && c.number % 2 == 0; }
  void open_session(client& c, node_id at);
  void number_command(client& c);
  void maybe_leave_session(client& c);
  void send_settled(client& c);
  void send_to_nobody(const kv::command& command, const kv::session_call& call);
  [[nodiscard]] bool try_again(client& c);
  void send_again_soon(client& c);
  void send_again(std::uint32_t number, std::uint32_t generation);
  [[nodiscard]] bool ask_again(client& c);
  void ended_in_session(client& c, const kv::result<kv::reply>& r);
  void refused_in_session(client& c, const kv::error& e);
  void rest(client& c);
  [[nodiscard]] std::string asked_by(const client& c) const;
  void wait_no_longer(std::uint32_t number, std::uint32_t generation);
  [[nodiscard]] client* waiting(const node::reply_to& to);
  void close(client& c, outcome how);
  void answered(client& c);

  [[nodiscard]] operation draw();
  [[nodiscard]] operation draw_txn();
  void keep_within_a_request(operation& o) const;
  [[nodiscard]] action draw_inner_txn();
  [[nodiscard]] condition draw_condition();
  [[nodiscard]] selection draw_selection();
  [[nodiscard]] std::string draw_key();
  [[nodiscard]] action draw_put();
  [[nodiscard]] std::uint64_t draw_lease();
  [[nodiscard]] operation draw_of_leases();
  operation& add_fact(action a, std::uint64_t revision);
  void lease_ended(std::uint64_t lease, std::uint64_t revision, std::uint64_t command);
  [[nodiscard]] action draw_range(action::kind what);
  void remember(const operation& o);
  [[nodiscard]] std::uint64_t known_at(const client& c) const;
  [[nodiscard]] std::uint64_t newest_at(coro::time_point then) const;

  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const node::reply_to& to, node::request_errc why, std::string_view detail) override;
  void flush() override {}

  scheduler& clock_;
  cluster& cluster_;
  renewals& renewals_;
  const plan& plan_;
  counters& counters_;
  prng random_;
  chunk_arena arena_;
  std::vector<client> clients_;
  std::vector<operation> history_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> sent_; ///< operations by the hash of their command
  std::map<std::string, seen_key> last_seen_;
  std::uint64_t newest_ = 1; ///< newest revision seen
  struct seen_revision {
    coro::time_point at;
    std::uint64_t revision = 0;
  };
  std::vector<seen_revision> newest_since_; ///< the growth of newest_
  std::uint64_t moment_ = 0;
  std::uint64_t next_value_ = 1;
  std::vector<std::uint64_t> granted_;               ///< acknowledged leases, most of them not revoked
  std::uint64_t leases_asked_ = 100;                 ///< strangers name lower ids
  std::map<std::uint64_t, std::uint64_t> asked_for_; ///< when each lease was requested
  std::uint64_t acknowledged_writes_ = 0;
  std::uint64_t operations_max_;
  bool patient_ = false;
  bool stopped_ = false;
  port_clients port_; ///< uses the members above for its answers
  etcd::callers api_; ///< the same
};

} // namespace quorumd::sim
