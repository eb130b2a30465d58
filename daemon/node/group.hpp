#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/administration/hand_over.hpp"
#include "daemon/node/group_options.hpp"
#include "daemon/node/group_parts.hpp"
#include "daemon/node/inbox.hpp"
#include "daemon/node/peer_dispatcher.hpp"
#include "daemon/node/peer_event.hpp"
#include "daemon/node/turn_clock.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {

/// The driver of one Raft group. Everything reaches the group through its inboxes. One turn takes all of it, lets the
/// core decide, and carries out the core's output: messages leave while the log writes, acknowledgements leave when it
/// has written, committed entries are applied, and the answers of the whole turn leave together.
///
/// The group itself does only that, and ends in good order. Each other job has a class of its own, in the folders
/// beside this file; docs/architecture.md lists them.
///
/// Belongs to one loop; submit() and deliver() may be called from any.
class group final : public storage::completion {
 public:
  using seams = group_seams;

  group(group_options o, seams s, const raft::initial_state& recovered, applier::state state);

  // --- from any thread ---
  void submit(std::vector<write_request>& batch) { writes_inbox_.push_all(batch); }
  void submit(std::vector<read_request>& batch) { reads_inbox_.push_all(batch); }
  void deliver(peer_event e) { peers_inbox_.push(std::move(e)); }
  /// Runs f on the group's loop in its next turn.
  void call(std::function<void()> f) { calls_inbox_.push(std::move(f)); }
  /// A sink that had no room may have some now.
  void room_returned() { room_inbox_.push({}); }
  [[nodiscard]] const leader_presence& leader() const { return parts_.leader; }
  [[nodiscard]] const auth_view& auth() const { return parts_.accounts.view(); }
  /// Whether this node was added to a running cluster and is not ready yet (see readiness).
  [[nodiscard]] bool is_joining() const { return joining_.load(); }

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

  /// Flushes the sink when this turn ends: for answers that it makes itself, in a call() or a status receiver.
  void flush_later(reply_sink& s) { parts_.sinks.add(s); }
  /// The client needs no further page of that answer (kv::paging).
  void answer_ended(const reply_to& to) { parts_.reads.answer_ended(to); }
  /// Changes the members, if this node leads; else asks the leader to.
  void change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                      member_admin::receiver done);
  /// The same, but only if this node leads: otherwise the answer names the leader.
  void change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                   member_admin::receiver done) {
    parts_.change_members(c, by, deadline, std::move(done));
  }
  /// Hands the leadership over for a caller who has the right.
  void transfer_leadership(const client::leader_transfer& t, const credentials_ref& by, coro::time_point deadline,
                           member_admin::receiver done) {
    parts_.admin.transfer(t, deadline,
                          parts_.with_audit(by, {.action = "leader transfer", .object = t.to}, std::move(done)));
  }

  [[nodiscard]] coro::time_point now() const { return seams_.loop.now(); }
  [[nodiscard]] status_collector& status() { return parts_.status; }
  [[nodiscard]] account_service& accounts() { return parts_.accounts; }
  [[nodiscard]] member_admin& members() { return parts_.admin; }
  [[nodiscard]] snapshot_copies& copies() { return parts_.snapshots.copies(); }
  [[nodiscard]] node::watches& watching() { return parts_.watches; }
  [[nodiscard]] const lease_keeper& lease_times() const { return parts_.leases.keeper(); }
  [[nodiscard]] const raft::core& core() const { return parts_.core; }
  [[nodiscard]] const raft::soft_state& soft() const { return parts_.soft; }
  [[nodiscard]] client::timing_report timing() const { return parts_.timing.report(); }
  [[nodiscard]] const applier& state() const { return parts_.state; }
  /// Where the time of requests went.
  [[nodiscard]] const group_metrics& metrics() const { return parts_.stages.metrics(); }
  /// Requests that wait now.
  [[nodiscard]] queue_depths depths() const;
  void add_to(group_mailboxes& sum);

  /// Whether puts are refused for want of space, on the disk or in the store.
  [[nodiscard]] bool is_full() const { return !seams_.wal.accepting_puts() || !parts_.quota.objection_to(1).empty(); }
  [[nodiscard]] bool is_nearly_full() const { return parts_.quota.is_nearly_used(); }
  /// Why this node's state is corrupt; empty if it is not. A corrupt node serves no request and takes and sends no
  /// snapshot. It votes and keeps the log as before, but hands leadership over.
  [[nodiscard]] const std::string& corrupt() const { return parts_.corrupt; }
  /// The members whose states are known to be corrupt, and why.
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const { return parts_.consistency.corrupt(); }
  [[nodiscard]] bool leaderless() const { return parts_.leader.missed(now()); }
  /// Where clients reach the leader; empty if it is this node, unknown, or has not said.
  [[nodiscard]] std::string_view leader_address() const;

  // --- from the log ---
  void wal_persisted(group_id, raft::write_number up_to) override;
  void wal_failed(const storage::error& e) override { parts_.log.failed(e); }

 private:
  // One turn, in this order.
  coro::task<void> run_turns();
  void turn();
  [[nodiscard]] std::uint32_t take_peers();
  void take_inbox(std::uint32_t ticks_owed);
  void take_ticks(std::uint32_t count, std::uint32_t counted);
  void take_writes();
  void keep_leases();
  void ask_for_reads();
  void work_until(coro::time_point until);
  void serve();
  void sleep_until_due();

  // The core's output.
  void carry_out(raft::ready& r);
  void apply_some();
  void state_advanced();
  void follow(const raft::soft_state& s);
  void follow_members();
  void replace_state(applier::state received);

  void keep_house();
  void judged(const std::string& why);

  void refuse_all(request_errc why, const std::string& detail);
  [[nodiscard]] bool hands_over(hand_over& successors);
  [[nodiscard]] std::uint64_t lease_clock() const { return seams_.loop.timers().the_clock().boot_us(); }
  [[nodiscard]] coro::boot_point real_time() const { return coro::boot_now(seams_.loop.timers().the_clock()); }

  const group_options options_;
  const seams seams_;
  const log_index recovered_; ///< known committed at the start

  // Everything below belongs to the group's loop.
  coro::event wake_;
  inbox<write_request> writes_inbox_;
  inbox<read_request> reads_inbox_;
  inbox<peer_event> peers_inbox_;
  inbox<std::function<void()>> calls_inbox_;
  inbox<std::monostate> room_inbox_;

  group_parts parts_;
  peer_dispatcher peers_;
  turn_clock clock_;
  raft::ready ready_; ///< the output that is carried out now
  std::atomic<bool> joining_{parts_.ready.joined() && !parts_.ready.holds()};
  bool accepting_puts_ = true; ///< as the observer was told last
};

} // namespace quorumd::node
