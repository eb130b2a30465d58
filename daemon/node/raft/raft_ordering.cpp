#include "daemon/node/raft/raft_ordering.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::node {

namespace {
constexpr int successor_timeouts = 3; // election timeouts for a member to take over from a leader that stops
} // namespace

raft_ordering::raft_ordering(const raft_ordering_options& o, raft_resources s, const turn_context& turn,
                             state_machine& machine, const raft::initial_state& recovered)
    : turn_(turn)
    , options_(o)
    , outside_(std::move(s))
    , recovered_commit_(recovered.commit)
    , lost_(recovered.lost)
    , machine_(machine)
    , stores_(machine.queues())
    , state_(machine.state_to_change())
    , core_(options_.raft, recovered)
    , soft_(core_.soft())
    , health_(turn, outside_, machine, options_.corrupt)
    , timing_(turn_, options_.timing, core_, peers_, outside_.transport)
    , cluster_(turn_, options_, outside_, core_, soft_, peers_, machine_, health_, timing_, snapshots_,
               recovered.configurations)
    , stamps_(turn_.loop, core_, cluster_)
    , writes_(turn_, options_, outside_, core_, soft_, peers_, machine_, *this, stamps_)
    , snapshots_(turn_, options_, outside_, core_, soft_, peers_, machine_, cluster_.witnesses())
    , log_(turn_, options_.gather_max, core_, outside_.transport, outside_.wal, cluster_.witnesses(),
           snapshots_.taker().pace())
    , dispatcher_(turn_, log_.slow_write(), core_, soft_, peers_, outside_.transport, outside_.wal, timing_, writes_,
                  cluster_, snapshots_)
    , successors_(election_timeout() * successor_timeouts) {}

void raft_ordering::start() {
  outside_.wal.attach(options_.raft.group, turn_.loop, *this);
  if (!soft_.leader) turn_.leader.lost(turn_.loop.now());
  snapshots_.start();
  if (is_idle_sole_voter()) turn_.wake.set();
}

/// The only voter has no other leader to wait for, and needs no election timeout.
bool raft_ordering::is_idle_sole_voter() const {
  if (soft_.leader || turn_.admitted.is_closed()) return false;
  const raft::soft_state now = core_.soft();
  const configuration& c = core_.members();
  return now.role == raft::role::follower && !now.leader && !c.joint() && c.voters == std::vector{core_.self()};
}

// --- the core's input ---

std::uint32_t raft_ordering::begin_turn() {
  const auto overdue = turn_.clock.overdue();
  timing_.turn_begins(overdue);
  const bool entries_wait = soft_.leads() && core_.commit() < core_.last_index();
  turn_.clock.add_stall(stalls_.look(turn_.stages.turn(), overdue, core_.commit(), entries_wait));
  if (overdue > turn_.clock.tick() * options_.raft.heartbeat_ticks && soft_.leads())
    ++turn_.stages.metrics().late_heartbeats;
  const std::uint32_t ticks = turn_.clock.count(timing_.patience_ticks());
  const std::uint32_t quiet = std::min(ticks, core_.quiet_ticks());
  for (std::uint32_t i = 0; i < quiet; ++i) core_.tick();
  ticks_owed_ = ticks - quiet;

  core_.set_clock(lease_clock(), ticks_owed_); // after the fetch: a lease must hold when a read was asked for
  return ticks;
}

void raft_ordering::end_input(bool asked) {
  if (state_.is_loading() && !turn_.tasks.cancelled()) follow_log();
  if (core_.has_withdrawn()) keep_diverged_log();
  if (asked) timing_.asked();
  timing_.apply();
  for (; ticks_owed_ != 0; --ticks_owed_) core_.tick();
  if (is_idle_sole_voter()) core_.campaign();
  cluster_.supervisor().end_input();
}

void raft_ordering::maintain() {
  snapshots_.maintain();
  if (soft_.leader) writes_.retry();
  health_.maintain();
  cluster_.maintain();
}

bool raft_ordering::propose_for(kv::keyspace_id id, std::span<const kv::command> commands) {
  std::vector<proposal> batch;
  for (const kv::command& c : commands) {
    // Clients may propose some of these commands too. The caller says that this one is a member's, which needs no user.
    batch.push_back(kv::encode_command(arena_, c, {}, kv::is_members_own(c) ? kv::caller() : kv::the_member_itself));
    if (id) batch.back() = kv::for_keyspace(arena_, std::as_const(batch.back()).payload(), id);
  }
  return stamps_.propose(batch).has_value();
}

void raft_ordering::confirm_reads(std::uint64_t number) {
  core_.set_clock(lease_clock());
  turn_.stages.reads_asked(number, core_.lease_holds());
  core_.read_index({.boot = options_.self.boot, .sequence = number});
}

std::uint32_t raft_ordering::idle_ticks() const {
  const std::uint32_t ticks =
      std::min({core_.quiet_ticks() + 1, timing_.sleep_ticks_max(), cluster_.supervisor().idle_ticks()});
  return cluster_.asked() ? std::min(ticks, turn_.clock.until_next(turn_clock::maintenance_ticks)) : ticks;
}

// --- the core's output ---

bool raft_ordering::proceed() {
  if (!core_.has_ready()) return false;
  ready_.clear();
  core_.take(ready_);
  carry_out(ready_);
  return true;
}

void raft_ordering::carry_out(raft::ready& r) {
  stage_recorder& stages = turn_.stages;
  timing_.stamp(r.messages);
  log_.send(r.messages);
  if (r.install) snapshots_.installer().install(r.number.value(), *r.install);
  if (r.number) log_.persist(r);
  stages.queued();
  if (!r.committed.empty()) stages.committed(r.committed.back().index());
  for (const pending_table& pending = machine_.pending(); const entry& e : r.committed)
    if (const auto* waiting = pending.find(e.index())) waiting->to.enter(request_stage::apply, stages.turn());
  stores_.take(r.committed);
  if (stores_.is_shared() && !state_.is_loading()) core_.applied(stores_.released());
  for (const raft::read_state& answer : r.reads) {
    if (answer.context.boot != options_.self.boot) continue; // an earlier life of this node asked
    stages.reads_answered(answer.context.sequence, answer.ok, answer.index, state_.applied());
    machine_.reads_confirmed(answer.context.sequence, answer.ok ? std::optional(answer.index) : std::nullopt);
  }
  for (const raft::load_request& l : r.loads) log_.load(l);
  for (const node_id to : r.snapshots) snapshots_.delegation().start(to, core_.soft().term);
  if (r.soft) follow(*r.soft);
  if (r.members) {
    cluster_.tracker().core_changed();
    cluster_.follow_members();
  }
}

void raft_ordering::follow(const raft::soft_state& s) {
  const raft::soft_state before = std::exchange(soft_, s);
  if (const auto its = peers_.find(s.leader);
      before.leader != s.leader && its != peers_.end() && !its->second.name.empty())
    turn_.observer.members_known({{s.leader, its->second.name, {}}}); // it may have joined while this node was away
  if (before.role != s.role || before.leader != s.leader || before.term != s.term) turn_.observer.role_changed(s);
  if (s.leader && before.leader != s.leader) ++turn_.stages.metrics().leader_changes;
  if (before.leader != s.leader || before.term != s.term) snapshots_.sender().stop_all("the leader has changed");
  if (before.role == raft::role::leader && s.role != raft::role::leader) {
    snapshots_.stop_leading();
    writes_.stop_leading(turn_.clock.tick() * timing_.patience_ticks());
    machine_.stopped_leading();
  }
  if (s.role == raft::role::candidate) cluster_.learn_time();
  if (s.leader)
    turn_.leader.found();
  else if (before.leader)
    turn_.leader.lost(turn_.loop.now());
  if (before.term != s.term || before.role != s.role) turn_.stages.role_changed();
  timing_.apply();
  if (s.leader) writes_.retry();
}

// --- the log and the state ---

void raft_ordering::wal_persisted(group_id, raft::write_number up_to) {
  turn_.loop.assert_here();
  durable_ = up_to;
  follow_log();
  turn_.wake.set();
}

/// For the core, the write that installs a snapshot lasts until the keys are loaded. So this member acknowledges
/// nothing meanwhile, is not promoted, and cannot become leader.
void raft_ordering::follow_log() {
  const bool was_loading = state_.is_loading();
  if (auto received = snapshots_.installer().take_installed(durable_.value())) replace_state(std::move(*received));
  if (state_.is_loading()) return;
  if (was_loading) log_.restart_timers();
  log_.persisted(durable_);
  state_.commit_saved(log_.saved_commit());
  snapshots_.taker().log_persisted();
}

void raft_ordering::applied() {
  if (state_.members_changed()) {
    cluster_.follow_members();
    // After a restart without a leader, this member still tells an emptied one that it had started.
    if (state_.applied() > recovered_commit_) log_.save_commit();
  }
  follow_state();
  snapshots_.taker().applied();
}

void raft_ordering::replace_state(applier::state received) {
  machine_.replace_state([&] { snapshots_.replace(std::move(received)); });
  follow_state();
  cluster_.tracker().core_changed();
  cluster_.follow_members();
  snapshots_.replaced();
}

void raft_ordering::keep_diverged_log() {
  if (health_.has_diverged() || turn_.tasks.cancelled()) return;
  health_.diverge();
  snapshots_.state_lost(turn_.admitted.corrupt());
}

void raft_ordering::follow_state() {
  if (const log_index applied = state_.applied(); lost_ && lost_ <= log_position{core_.term_at(applied), applied}) {
    lost_ = {};
    machine_.caught_up();
  }
  if (!state_.is_loading()) core_.applied(stores_.released());
  writes_.applied();
}

// --- the end ---

/// Whether another member may yet take the leadership over from this one.
bool raft_ordering::hands_over() {
  if (!soft_.leads() || core_.members().voters.size() <= 1) return false;
  // In its first moments a leader has not heard the others.
  if (!soft_.serving) return true;
  const auto best = [this](std::span<const node_id> except) { return best_successor(core_, peers_, except); };
  const node_id to = successors_.next(turn_.loop.now(), best);
  if (to) core_.transfer_leadership(to);
  turn_.wake.set();
  return static_cast<bool>(to);
}

ordering::departure raft_ordering::depart() {
  const coro::time_point now = turn_.loop.now();
  if (soft_.leads()) election_ends_ = now + election_timeout();
  // Members forward writes to this node until they hear of the election. Each needs an answer, or its outcome is
  // unknown. They have heard of it by the time that the successor is known here.
  const bool electing = !soft_.leader && now < election_ends_;
  const bool awaits_successor = hands_over() || electing;
  return {.done = !awaits_successor && !cluster_.supervisor().is_changing(),
          .passes_on = awaits_successor || writes_.has_successor()};
}

void raft_ordering::end() {
  cluster_.end();
  snapshots_.copies().end();
  snapshots_.backups().end();
  snapshots_.shipper().end();
}

} // namespace quorumd::node
