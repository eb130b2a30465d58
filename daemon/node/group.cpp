#include "daemon/node/group.hpp"

#include "consensus/types/invariant.hpp"
#include "consensus/types/planted.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <exception>
#include <optional>
#include <span>
#include <utility>

namespace quorumd::node {

namespace {

// Shares of the turn's budget.
constexpr int compaction_share = 4;
constexpr int watches_share = 4;
constexpr int reads_share = 2;
constexpr int reads_share_beside_writes = 8; // a put takes several turns, so they are shorter meanwhile

constexpr std::uint32_t sleep_ticks_max = 15; // well below an election timeout, whatever was missed
constexpr std::uint64_t expiry_ticks = 2;     // wire::remaining_behind() leaves time for it
constexpr std::uint32_t house_keeping_ticks = 5;
constexpr int successor_timeouts = 3; // election timeouts for a member to take over from a leader that stops

} // namespace

group::group(group_options o, seams s, const raft::initial_state& recovered, applier::state state)
    : options_(std::move(o))
    , seams_(std::move(s))
    , recovered_(recovered.commit)
    , wake_(seams_.loop)
    , writes_inbox_(seams_.loop, wake_)
    , reads_inbox_(seams_.loop, wake_)
    , peers_inbox_(seams_.loop, wake_)
    , calls_inbox_(seams_.loop, wake_)
    , room_inbox_(seams_.loop, wake_)
    , parts_(
          options_, seams_, wake_, recovered, std::move(state), [this](const std::string& why) { judged(why); },
          [this](std::function<void()> f) { call(std::move(f)); })
    , peers_(seams_.loop, options_.raft.group, parts_)
    , clock_(seams_.loop, wake_, parts_.tasks, options_.tick) {
  follow_members();
}

coro::task<void> group::run() {
  seams_.wal.attach(options_.raft.group, seams_.loop, *this);
  parts_.tasks.spawn(run_turns());
  clock_.start();
  if (!parts_.soft.leader) parts_.leader.lost(now());
  sleep_until_due();
  parts_.snapshots.start();
  // Cancelled, this coroutine still waits until nothing of the group runs on.
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  std::exception_ptr failure;
  while (parts_.tasks.alive() != 0) {
    try {
      co_await parts_.tasks.join();
    } catch (const boost::system::system_error& e) {
      if (e.code() != boost::asio::error::operation_aborted) failure = std::current_exception();
      parts_.tasks.cancel();
    }
  }
  seams_.wal.detach(options_.raft.group);
  if (!failure) co_return;
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& e) {
    // Half a group must not go on: its clients would wait for ever.
    invariant_broken("no task of the group fails", e.what(), __FILE__, __LINE__);
  }
}

// --- a turn ---

coro::task<void> group::run_turns() {
  for (;;) {
    co_await wake_.wait();
    if (!parts_.fatal.failed()) turn();
  }
}

/// Consensus first, then the state machine, until everything is done or the time of the turn is over. The rest
/// continues in the next turn, after other work that waits for the loop.
void group::turn() {
  seams_.loop.assert_here();
  parts_.stages.turn_begins();
  const std::uint32_t ticks = take_peers();
  const std::uint32_t quiet = std::min(ticks, parts_.core.quiet_ticks());
  for (std::uint32_t i = 0; i < quiet; ++i) parts_.core.tick(); // the other ticks ended after the newest messages
  take_inbox(ticks - quiet);
  take_ticks(ticks, quiet);
  take_writes();
  keep_leases();
  ask_for_reads();
  work_until(now() + options_.turn_budget);
  serve();
  if (const coro::time_point due = parts_.writes.due(); due == coro::time_point())
    wake_.set();
  else
    clock_.wake_by(due);
  parts_.sinks.flush();
  sleep_until_due();
  parts_.stages.turn_ends();
}

/// Fetches what peers sent, and counts the ticks up to a moment after that. A follower's promise runs from the ticks:
/// if they were counted first and this thread was then held up, the promise would end early by that time.
std::uint32_t group::take_peers() {
  const auto count = [this] {
    parts_.timing.turn_begins(clock_.overdue());
    return clock_.count(parts_.timing.patience_ticks());
  };
  const std::uint32_t too_early = planted(bug::promise_from_before) ? count() : 0;
  peers_inbox_.fetch();
  seams_.loop.worked(0); // on virtual time, a thread that was held up knows it from here on
  return planted(bug::promise_from_before) ? too_early : count();
}

void group::take_inbox(std::uint32_t ticks_owed) {
  parts_.core.set_clock(lease_clock(), ticks_owed); // after take_peers(): a lease must hold when a read was asked for
  // Peers first: they decide whether this node may propose.
  peers_inbox_.handle([this](peer_event& e) { peers_.take(e); });
  calls_inbox_.take([](const std::function<void()>& f) { f(); });
  const bool writes = writes_inbox_.take([this](write_request& r) {
    if (planted(bug::decide_when_proposed)) parts_.accounts.decide_early(r);
    parts_.door.admit(std::move(r));
  });
  const bool reads = reads_inbox_.take([this](read_request& r) { parts_.door.admit(std::move(r)); });
  if (writes || reads) parts_.timing.asked();
  parts_.timing.apply();
  if (room_inbox_.take([](std::monostate) {})) parts_.reads.room_returned();
}

/// The core has counted some of them.
void group::take_ticks(std::uint32_t count, std::uint32_t counted) {
  for (; counted < count; ++counted) parts_.core.tick();
  const bool expiry_due = clock_.passes(expiry_ticks, count);
  const bool house_keeping_due = clock_.passes(house_keeping_ticks, count);
  clock_.add(count);
  if (expiry_due)
    for (request_queue* q : parts_.queues) q->expire(now());
  if (house_keeping_due) keep_house();
}

/// As leader, answers questions about leases itself, and enables the features that a write needs before it takes it.
void group::take_writes() {
  parts_.writes.begin_turn();
  while (const write_request* r = parts_.writes.next()) {
    const bool leads = parts_.soft.role == raft::role::leader;
    if (leads && r->question) {
      read_request question = lease_service::as_read(parts_.writes.remove());
      if (planted(bug::renew_without_quorum) && parts_.leases.keeper().leads())
        parts_.reads.serve_now(std::move(question));
      else
        parts_.door.admit(std::move(question));
    } else if (leads && parts_.state.store().level() < r->level) {
      const std::string why = parts_.levels.raise(r->level, clock_.ticks());
      if (why.empty())
        parts_.writes.hold(); // until the level is applied
      else
        parts_.sinks.failed(parts_.writes.remove().to, request_errc::refused, why);
    } else if (!leads && r->level != 0 && !parts_.levels.leader_supports(r->level)) {
      const std::string why = parts_.levels.why_not_at_leader(r->level);
      parts_.sinks.failed(parts_.writes.remove().to, request_errc::refused, why);
    } else {
      parts_.writes.take();
    }
  }
  parts_.writes.propose();
}

void group::keep_leases() {
  const bool leads = parts_.soft.role == raft::role::leader && parts_.soft.serving && parts_.levels.is_known();
  for (read_request& r : parts_.leases.follow(leads)) {
    if (leads)
      parts_.reads.serve_now(std::move(r));
    else if (auto question = parts_.leases.as_write(r))
      parts_.door.admit(std::move(*question));
    else
      parts_.sinks.failed(r.to, request_errc::not_leader);
  }
  if (leads) parts_.leases.keep_time();
}

void group::ask_for_reads() {
  if (!parts_.reads.queue().has_gathered()) return;
  const std::uint64_t number = parts_.reads.queue().ask(real_time());
  parts_.core.set_clock(lease_clock());
  parts_.stages.reads_asked(number, parts_.core.lease_holds());
  parts_.core.read_index({.boot = options_.self.boot, .sequence = number});
}

void group::work_until(coro::time_point until) {
  while (!parts_.fatal.failed()) {
    if (parts_.core.has_ready()) {
      ready_.clear();
      parts_.core.take(ready_);
      carry_out(ready_);
    } else if (!parts_.state.idle()) {
      apply_some();
    } else {
      return;
    }
    if (now() < until) continue;
    wake_.set();
    return;
  }
}

void group::serve() {
  parts_.snapshots.drop_unwanted(); // the core has decided by now
  const coro::duration budget = options_.turn_budget;
  if (parts_.history.free_some(budget / compaction_share)) wake_.set();
  if (!parts_.watches.serve(seams_.loop, leaderless(), budget / watches_share)) wake_.set();
  const bool has_writes = parts_.pending.size() != 0 || parts_.writes.size() != 0;
  parts_.reads.serve(budget / (has_writes ? reads_share_beside_writes : reads_share));
}

/// Sees to a turn at the next tick that does something. The clock counts the others, so that an idle node sleeps.
void group::sleep_until_due() {
  std::uint32_t ticks = std::min({parts_.core.quiet_ticks() + 1, sleep_ticks_max, parts_.timing.sleep_ticks_max()});
  const bool waited_for =
      std::any_of(parts_.queues.begin(), parts_.queues.end(), [](const request_queue* q) { return q->size() != 0; });
  if (waited_for) ticks = std::min(ticks, clock_.until_next(expiry_ticks));
  // An idle member keeps house when its leader's heartbeats come, or its own leave.
  if (waited_for || parts_.status.asked() || parts_.admin.asked() || parts_.relay.asked())
    ticks = std::min(ticks, clock_.until_next(house_keeping_ticks));
  clock_.sleep(ticks, std::min(parts_.watches.due(), parts_.leases.due()));
}

// --- the core's output ---

void group::carry_out(raft::ready& r) {
  parts_.timing.stamp(r.messages);
  parts_.log.send(r.messages);
  if (r.install) parts_.snapshots.install(r.number.value(), *r.install);
  if (r.number) parts_.log.persist(r);
  parts_.stages.queued();
  if (!r.committed.empty()) parts_.stages.committed(r.committed.back().index());
  parts_.state.take(r.committed);
  for (const raft::read_state& answer : r.reads) {
    if (answer.context.boot != options_.self.boot) continue; // an earlier life of this node asked
    const std::uint64_t number = answer.context.sequence;
    parts_.stages.reads_answered(number, answer.ok, answer.index, parts_.state.applied());
    parts_.reads.queue().answered(number, answer.ok ? std::optional(answer.index) : std::nullopt,
                                  parts_.state.applied(), real_time());
  }
  for (const raft::load_request& l : r.loads) parts_.log.load(l);
  for (const node_id to : r.snapshots) parts_.snapshots.send(to, parts_.core.soft().term);
  if (r.soft) follow(*r.soft);
  if (r.members) {
    parts_.admin.members_changed();
    follow_members();
  }
}

void group::wal_persisted(group_id, raft::write_number up_to) {
  seams_.loop.assert_here();
  parts_.log.persisted(up_to);
  parts_.state.commit_saved(parts_.log.saved_commit());
  if (parts_.state.awaits_saved_commit()) parts_.log.save_commit(); // an earlier save was under way
  while (auto received = parts_.snapshots.take_installed(up_to.value())) replace_state(std::move(*received));
  parts_.snapshots.log_persisted();
  wake_.set();
}

void group::apply_some() {
  const log_index before = parts_.state.applied();
  parts_.stages.slice_begins();
  seams_.loop.worked(parts_.state.proceed(options_.slice_cost));
  parts_.stages.slice_ends(before, parts_.state.applied());
  if (!parts_.state.why_stopped().empty()) parts_.fatal.fatal(coro::fatal_cause::version, parts_.state.why_stopped());
  if (parts_.state.awaits_saved_commit()) parts_.log.save_commit();
  if (parts_.state.applied() == before) return;
  if (parts_.state.members_changed()) follow_members();
  state_advanced();
  parts_.reads.applied(parts_.state.applied());
  parts_.snapshots.applied();
}

void group::state_advanced() {
  if (parts_.ready.look()) {
    if (parts_.state.applied() > recovered_) parts_.log.save_commit(); // the next start is ready without a leader
    parts_.accounts.gate().open();
    joining_ = false;
  }
  parts_.accounts.applied();
  parts_.core.applied(parts_.state.applied());
  parts_.forwards.applied(parts_.state.applied());
}

/// A snapshot takes the place of the whole state.
void group::replace_state(applier::state received) {
  parts_.reads.begin_anew();
  parts_.leases.detach();
  parts_.snapshots.replace(std::move(received));
  parts_.leases.attach(parts_.state.store());
  state_advanced();
  if (!planted(bug::sleep_through_install)) parts_.reads.applied(parts_.state.applied());
  parts_.admin.members_changed();
  follow_members();
  parts_.snapshots.replaced();
}

void group::follow(const raft::soft_state& s) {
  const raft::soft_state before = std::exchange(parts_.soft, s);
  if (before.role != s.role || before.leader != s.leader || before.term != s.term) seams_.observer.role_changed(s);
  if (s.leader && before.leader != s.leader) ++parts_.stages.metrics().leader_changes;
  if (before.leader != s.leader || before.term != s.term) parts_.snapshots.leader_changed();
  if (before.role == raft::role::leader && s.role != raft::role::leader) {
    parts_.passes_on_until = now() + options_.tick * parts_.timing.patience_ticks();
    parts_.snapshots.stop_leading();
    parts_.writes.stop_leading();
    parts_.history.stop_leading();
    parts_.sessions.stop_leading();
  }
  if (before.role != raft::role::leader && s.role == raft::role::leader) parts_.levels.began_to_lead(clock_.ticks());
  if (s.leader)
    parts_.leader.found();
  else if (before.leader)
    parts_.leader.lost(now());
  if (before.term != s.term || before.role != s.role) parts_.stages.role_changed();
  parts_.timing.apply();
  if (s.leader) parts_.door.retry();
}

/// Other members may be in force, or applied.
void group::follow_members() {
  std::vector<node_id> others;
  for (const auto& [id, record] : parts_.admin.in_force().records)
    if (id != options_.raft.self) others.push_back(id);
  parts_.stages.follow(others);
  parts_.timing.members_changed();
  parts_.tracker.follow(clock_.ticks());
}

// --- every few ticks ---

void group::keep_house() {
  parts_.status.expire(now());
  parts_.reads.keep_house();
  parts_.accounts.keep_house();
  parts_.snapshots.keep_house();
  parts_.admin.keep_house(now());
  parts_.relay.expire(now());
  if (parts_.tracker.keep_house(clock_.ticks())) refuse_all(request_errc::not_leader, parts_.tracker.removal());
  if (parts_.soft.leader) parts_.door.retry();

  const bool accepting = seams_.wal.accepting_puts();
  if (std::exchange(accepting_puts_, accepting) != accepting)
    seams_.observer.space_changed(accepting, seams_.wal.space().message);
  parts_.settings.keep_house();
  parts_.quota.keep_house();
  parts_.history.note_age();
  if (!parts_.door.is_closed()) parts_.successor.keep_house(clock_.ticks());
  if (!parts_.door.is_closed() && !options_.raft.witness) parts_.consistency.keep_house(now());
  parts_.core.set_corrupt(parts_.consistency.corrupt_ids());
  if (!parts_.soft.serving) return;

  parts_.incarnations.keep_house(clock_.ticks());
  parts_.settings.begin(parts_.soft.term, clock_.ticks());
  parts_.sessions.keep_house(now());
  parts_.leases.keep_house(options_.tick * house_keeping_ticks);
  parts_.history.compact();
}

/// Stops serving a state that turned out to be corrupt, or serves it again. The first reason stays.
void group::judged(const std::string& why) {
  if (parts_.corrupt.empty() == why.empty()) return;
  parts_.corrupt = why;
  parts_.status.set_corrupt(why);
  seams_.observer.corrupt(why);
  seams_.corrupt(why);
  if (why.empty()) return;
  parts_.pending.end(); // the answers would come from that state
  refuse_all(request_errc::corrupt, parts_.corrupt);
  parts_.watches.state_lost();
  parts_.snapshots.state_lost(parts_.corrupt);
}

void group::refuse_all(request_errc why, const std::string& detail) {
  for (request_queue* q : parts_.queues) q->refuse(why, detail);
}

void group::change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                           member_admin::receiver done) {
  const node_id leader = parts_.writes.reachable_leader();
  const auto its = parts_.peers.find(leader);
  const bool relays = its != parts_.peers.end() && (its->second.features & wire::feature_relayed_changes) != 0;
  if (parts_.soft.role == raft::role::leader || !relays) return change_here(c, by, deadline, std::move(done));
  client::member_change passed_on = c;
  passed_on.by = kv::principal_of(caller_of(by));
  parts_.relay.ask(leader, passed_on, now(), deadline, std::move(done));
}

// --- the beginning and the end ---

coro::task<bool> group::catch_up(coro::duration at_most) {
  const coro::time_point until = now() + at_most;
  while (parts_.state.applied() < recovered_ && now() < until) co_await seams_.loop.timers().sleep_for(options_.tick);
  co_return parts_.state.applied() >= recovered_;
}

/// Whether another member may yet take the leadership over from this one.
bool group::hands_over(hand_over& successors) {
  if (parts_.soft.role != raft::role::leader || parts_.core.members().voters.size() <= 1) return false;
  // In its first moments a leader has not heard the others.
  if (!parts_.soft.serving) return true;
  const auto best = [this](std::span<const node_id> except) { return parts_.core.transfer_target(except); };
  const node_id to = planted(bug::hand_over_again) ? best({}) : successors.next(now(), best);
  if (to) parts_.core.transfer_leadership(to);
  wake_.set();
  return to || planted(bug::hand_over_again);
}

coro::task<void> group::drain(coro::duration at_most) {
  const coro::time_point until = now() + at_most;
  parts_.door.close();
  const coro::duration timeout = options_.tick * options_.raft.election_ticks;
  hand_over successors(timeout * successor_timeouts);
  coro::time_point election_ends;
  while (now() < until) {
    const bool finished = std::all_of(parts_.queues.begin(), parts_.queues.end(),
                                      [](const request_queue* q) { return q->finishing() == 0; });
    if (parts_.soft.role == raft::role::leader) election_ends = now() + timeout;
    // Members forward writes to this node until they hear of the election. Each needs an answer, or its outcome is
    // unknown. They have heard of it by the time that the successor is known here.
    const bool electing = !parts_.soft.leader && now() < election_ends;
    const bool awaits_successor = hands_over(successors) || electing;
    const bool has_successor = now() < parts_.passes_on_until && parts_.writes.reachable_leader();
    if (!awaits_successor && !has_successor) parts_.door.stop_passing_on();
    if (!awaits_successor && finished && !parts_.admin.asked() && !parts_.reads.has_pages_left()) break;
    co_await seams_.loop.timers().sleep_for(options_.tick);
  }
}

void group::fail_all() {
  parts_.door.close();
  parts_.door.stop_passing_on();
  (void)take_peers();
  take_inbox(0);
  for (request_queue* q : parts_.queues) q->end();
  parts_.status.end();
  parts_.admin.end();
  parts_.relay.end();
  parts_.snapshots.end();
  parts_.sinks.flush();
}

// --- questions ---

std::string_view group::leader_address() const {
  const auto found = parts_.peers.find(parts_.soft.leader);
  return found == parts_.peers.end() ? std::string_view() : found->second.client_address;
}

queue_depths group::depths() const {
  return {.proposed = parts_.pending.size(),
          .forwarded = parts_.forwards.size(),
          .waiting = parts_.writes.size(),
          .reads = parts_.reads.size(),
          .sessions = parts_.state.store().sessions().size(),
          .reserved_bytes = parts_.replies.reserved_bytes()};
}

void group::add_to(group_mailboxes& sum) {
  writes_inbox_.add_to(sum.writes);
  reads_inbox_.add_to(sum.reads);
  peers_inbox_.add_to(sum.peers);
  calls_inbox_.add_to(sum.calls);
}

} // namespace quorumd::node
