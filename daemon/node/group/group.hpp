#pragma once

#include "coro/event.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/group/fatal_latch.hpp"
#include "daemon/node/group/inbox.hpp"
#include "daemon/node/group/ordering.hpp"
#include "daemon/node/keyspace/keyspace_set.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {

/// Drives keyspaces and the ordering of their commands. Everything reaches the group through its inboxes. One turn
/// takes all of it, lets the ordering decide, and has the keyspaces apply the committed commands. The answers of the
/// whole turn leave together.
///
/// Belongs to one loop, unless a function says otherwise.
class group final : public keyspace_host {
 public:
  struct options {
    coro::duration tick;
    coro::duration election_timeout;
    /// How long one turn may work for the state machine before other work of the loop. Reads, and freeing what was
    /// compacted, have a part of it each for themselves.
    coro::duration turn_budget;
  };
  struct dependencies {
    group_id id;
    coro::loop& loop;
    const wire::local_identity& self;
    const peer_registry& peers;
    node::observer& observer;
    coro::fatal_hook& fatal;
    password_hasher* passwords = nullptr; ///< null: requests with passwords are refused
    coro::worker* worker = nullptr;       ///< frees the stores of deleted keyspaces; null: the loop does
  };
  using origin = keyspace_set::origin;
  using ordering_maker = std::function<std::unique_ptr<ordering>(const turn_context&, state_machine&)>;

  group(const options& o, const dependencies& d, const keyspace_options& keys, origin from, const ordering_maker& make);
  /// The ordering ends first, because its snapshots hold keyspaces.
  ~group() override { ordering_.reset(); }

  // --- from any thread ---
  void deliver(peer_event e) { peers_inbox_.push(std::move(e)); }
  [[nodiscard]] const tenant_table& tenants() const { return keyspaces_.tenants(); }

  // keyspace_host
  void submit(std::vector<write_request>& batch) override { writes_inbox_.push_all(batch); }
  void submit(std::vector<read_request>& batch) override { reads_inbox_.push_all(batch); }
  void room_returned() override { room_inbox_.push({}); }
  void call(std::move_only_function<void(keyspace&)> f) override { calls_inbox_.push(std::move(f)); }
  [[nodiscard]] keyspace& the_keyspace() override { return keyspaces_.root(); }
  [[nodiscard]] group_id group_number() const override { return id_; }
  [[nodiscard]] const leader_presence& leader() const override { return leader_; }
  [[nodiscard]] const auth_view& auth() const override { return keyspaces_.root().accounts().view(); }
  void audit(const audit_record& r) const override { context_.observer.audited(r); }
  [[nodiscard]] const wire::local_identity& self() const override { return self_; }
  [[nodiscard]] std::vector<wire::member> members() const override { return peers_.reachable(); }

  // --- on the group's loop ---
  /// Takes a turn whenever something came, and ticks, until end().
  void start() { spawn(run()); }
  /// Runs the task until end().
  void spawn(coro::task<void> t) { running_.spawn(std::move(t)); }
  /// Waits until everything that was recovered as committed is applied, or the time is up: whether it is.
  [[nodiscard]] coro::task<bool> catch_up(coro::duration at_most);
  /// Hands leadership over, if this node leads, and waits until another does or the time is up. New requests are
  /// refused from now on.
  [[nodiscard]] coro::task<void> drain(coro::duration at_most);
  /// Answers every request that still waits. Nobody may submit any more, and nothing of the group runs afterwards.
  [[nodiscard]] coro::task<void> end();

  [[nodiscard]] ordering& the_ordering() const { return *ordering_; }
  [[nodiscard]] const turn_context& context() const { return context_; }
  [[nodiscard]] keyspace_set& keyspaces() { return keyspaces_; }
  [[nodiscard]] quorumd::node::keyspace_totals keyspace_totals() const { return keyspaces_.totals(); }
  [[nodiscard]] const apply_queues& queues() { return keyspaces_.queues(); }
  /// Where the time of requests went.
  [[nodiscard]] const group_metrics& metrics() const { return stages_.metrics(); }
  /// Requests that wait now.
  [[nodiscard]] queue_depths depths() const;
  void add_to(group_mailboxes& sum);

 private:
  coro::task<void> run();
  coro::task<void> run_turns();
  void turn();
  [[nodiscard]] std::uint32_t take_inboxes();
  void keep_time(std::uint32_t ticks);
  void work_until(coro::time_point until);
  void sleep_until(coro::time_point due);
  bool take_calls();
  void stop_passing_on();
  void fail_all();
  [[nodiscard]] coro::time_point now() const { return loop_.now(); }

  const options options_;
  const log_index recovered_; ///< known committed at the start
  const group_id id_;
  const wire::local_identity& self_;
  const peer_registry& peers_;
  coro::loop& loop_;

  // Everything below belongs to the group's loop.
  coro::event wake_;
  inbox<write_request> writes_inbox_;
  inbox<read_request> reads_inbox_;
  inbox<peer_event> peers_inbox_;
  inbox<std::move_only_function<void(keyspace&)>> calls_inbox_;
  inbox<std::monostate> room_inbox_;

  // The turn_context.
  coro::task_group tasks_;
  fatal_latch fatal_;
  turn_clock clock_;
  stage_recorder stages_;
  sink_set sinks_;
  request_queues queues_;
  admission admitted_;
  leader_presence leader_;
  const turn_context context_;

  std::unique_ptr<ordering> ordering_; ///< made while keyspaces_ is
  keyspace_set keyspaces_;
  coro::task_group running_;
};

} // namespace quorumd::node
