#pragma once

#include "coro/event.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "daemon/node/group/fatal_latch.hpp"
#include "daemon/node/group/inbox.hpp"
#include "daemon/node/group/ordering.hpp"
#include "daemon/node/keyspace/keyspace_set.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {

/// Drives keyspaces and the ordering of their commands. Everything reaches the group through its inboxes. One turn
/// takes all of it, lets the ordering decide, and has the keyspaces apply the committed commands. The answers of the
/// whole turn leave together.
///
/// Belongs to one loop, unless a function says otherwise.
class group {
 public:
  struct options {
    coro::duration tick;
    coro::duration election_timeout;
    /// How long one turn may work for the state machine before other work of the loop. Reads, and freeing what was
    /// compacted, have a part of it each for themselves.
    coro::duration turn_budget;
  };
  struct seams {
    coro::loop& loop;
    node::observer& observer;
    coro::fatal_hook& fatal;
    password_hasher* passwords = nullptr; ///< null: requests with passwords are refused
    coro::worker* worker = nullptr;       ///< frees the stores of deleted keyspaces; null: the loop does
    keyspace_host* host = nullptr;        ///< the way to this group, for connections to its other keyspaces
    kv::options store{};                  ///< for new keyspaces
    group_id id = wire::first_group;
    group_caller further{};                           ///< for the first group
    std::function<std::string()> trouble_elsewhere{}; ///< for the first group: why a further one fails the health check
  };
  using ordering_maker = std::function<std::unique_ptr<ordering>(const turn_context&, state_machine&)>;

  group(const options& o, const seams& s, const keyspace_options& keys, keyspace::origin from,
        const ordering_maker& make);

  // --- from any thread ---
  void submit(std::vector<write_request>& batch) { writes_inbox_.push_all(batch); }
  void submit(std::vector<read_request>& batch) { reads_inbox_.push_all(batch); }
  void deliver(peer_event e) { peers_inbox_.push(std::move(e)); }
  /// Runs f on the group's loop in its next turn.
  void call(std::function<void()> f) { calls_inbox_.push(std::move(f)); }
  /// A sink that had no room may have some now.
  void room_returned() { room_inbox_.push({}); }
  [[nodiscard]] const leader_presence& leader() const { return leader_; }
  [[nodiscard]] const keyspace_directory& keyspaces() const { return keyspaces_.directory(); }

  // --- on the group's loop ---
  /// Endless: takes a turn whenever something came, and ticks. Cancelled to end; throws nothing else.
  [[nodiscard]] coro::task<void> run();
  /// Waits until everything that was recovered as committed is applied, or the time is up: whether it is.
  [[nodiscard]] coro::task<bool> catch_up(coro::duration at_most);
  /// Hands leadership over, if this node leads, and waits until another does or the time is up. New requests are
  /// refused from now on.
  [[nodiscard]] coro::task<void> drain(coro::duration at_most);
  /// Answers every request that still waits; after run() has ended and nobody submits any more.
  void fail_all();

  /// The keyspace `default`.
  [[nodiscard]] const ordering& the_ordering() const { return *ordering_; }
  [[nodiscard]] keyspace& the_keyspace() { return keyspaces_.of_default(); }
  [[nodiscard]] quorumd::node::keyspace_totals keyspace_totals() const { return keyspaces_.totals(); }
  [[nodiscard]] const apply_queues& queues() { return keyspaces_.queues(); }
  /// Where the time of requests went.
  [[nodiscard]] const group_metrics& metrics() const { return stages_.metrics(); }
  /// Requests that wait now.
  [[nodiscard]] queue_depths depths() const;
  void add_to(group_mailboxes& sum);

 private:
  coro::task<void> run_turns();
  void turn();
  [[nodiscard]] std::uint32_t take_inboxes();
  void keep_time(std::uint32_t ticks);
  void work_until(coro::time_point until);
  void sleep_until(coro::time_point due);
  void stop_passing_on();
  [[nodiscard]] coro::time_point now() const { return loop_.now(); }

  const options options_;
  const log_index recovered_; ///< known committed at the start
  coro::loop& loop_;

  // Everything below belongs to the group's loop.
  coro::event wake_;
  inbox<write_request> writes_inbox_;
  inbox<read_request> reads_inbox_;
  inbox<peer_event> peers_inbox_;
  inbox<std::function<void()>> calls_inbox_;
  inbox<std::monostate> room_inbox_;

  // The turn_context.
  coro::task_group tasks_;
  fatal_latch fatal_;
  turn_clock clock_;
  stage_recorder stages_;
  sink_set sinks_;
  write_failures failures_;
  request_queues queues_;
  admission admitted_;
  leader_presence leader_;
  const turn_context context_;

  keyspace_set keyspaces_;
  const std::unique_ptr<ordering> ordering_;
};

} // namespace quorumd::node
