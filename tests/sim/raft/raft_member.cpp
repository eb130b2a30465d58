#include "tests/sim/raft/raft_member.hpp"

#include "config/phrases/units.hpp"
#include "consensus/raft/quorum.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "daemon/health/rows.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace {

/// An interval for snapshots that the log of no run reaches.
constexpr std::uint64_t bounded_from = std::uint64_t{16} * 1024 * 1024;
constexpr std::size_t other_settings_bytes = std::size_t{1024 + 256 + 2 * 64} * 1024; // its cache, append and entries
constexpr std::size_t frames_under_way = 65536; // log entries in memory, in addition to all counted bytes

std::string text(const hard_state& h) {
  return "term " + std::to_string(h.term.value()) + " vote " + std::to_string(h.vote.value());
}

} // namespace

void raft_member::member_refused(node_id who, const std::string& why) {
  host.note("refuses n" + std::to_string(who.value()) + ": " + why);
  if (!plan_.changes_members() && !cluster_.machine_of(who).is_estranged)
    cluster_.complain("a member was refused: " + why);
}

void raft_member::log_end_lost(const std::string& what) {
  host.note("has lost the end of its log: " + what);
  if (!host.has_damaged_end) host.blame("takes its log for damaged: " + what);
  ++counters_[counter::damaged_ends];
  enforced_ = {}; // it serves nothing from its own state until it has caught up
}

void raft_member::role_changed(const raft::soft_state& s) {
  if (host.impostor && s.role == raft::role::leader && host.now == machine::phase::up)
    cluster_.complain(name_of(id) + " leads, although its disk was wiped");
  if (s.role == raft::role::pre_candidate || s.role == raft::role::candidate) look_at_candidate();
  clock_.record("role", id.value(), static_cast<std::uint64_t>(s.role), s.term.value());
  host.note("is now " + std::to_string(static_cast<int>(s.role)) + " in term " + std::to_string(s.term.value()) +
            ", leader " + std::to_string(s.leader.value()));
  host.ends(told::topic::leads);
  if (s.role == raft::role::leader && !host.crashed)
    host.begins(told::topic::leads, "leads term " + std::to_string(s.term.value()));
  if (host.now == machine::phase::up) cluster_.role_changed(id, s.role);
}

void raft_member::entry_applied(const entry& e, const kv::store& store) {
  const std::uint64_t payload = payload_hash(e.payload());
  clock_.record("applied", id.value(), e.index().value(), payload);
  if (host.now == machine::phase::crashing || (host.now == machine::phase::ending && host.crashed))
    return; // effects of a crashed process do not count
  const node::applier& a = state();
  const std::uint64_t what = e.kind() == entry_kind::withheld ? 0 : mix(payload + static_cast<std::uint64_t>(e.kind()));
  if (plan_.load.keyspaces != 0) { // the entries in between went to other keyspaces
    records_.committed.starts_after(host.name(), e.index().prev());
    if (e.kind() == entry_kind::command && !a.is_witness() && kv::keyspace_of(e.payload()))
      cluster_.complain(name_of(id) + " applies a command of another keyspace to `default`");
  }
  cluster_.complain(
      records_.committed.applied(host.name(), e.index(), {e.term(), what, the_raft().core().hard().term}));
  compare_state();
  if (e.kind() == entry_kind::members)
    records_.configurations.committed(e.index(), the_raft().core().members_at(e.index()));
  if (e.kind() == entry_kind::withheld) ++counters_[counter::withheld_entries];
  if (!a.is_witness()) cluster_.applied(id, e, store);
  const kv::accounts& users = a.store().accounts();
  const std::pair rights(users.enabled(), users.revision());
  if (std::exchange(rights_before_, rights) != rights)
    enforced_ = {e.index(), host.proc->the_node().self().incarnation};
}

void raft_member::snapshot_taken(log_index index, std::uint64_t) {
  host.note("took a snapshot at " + std::to_string(index.value()));
  ++counters_[counter::snapshots_taken];
  look_at_files();
  if (host.crashed) return;
  if (state().began_packed() && state().store().savings().all_bytes() > 0) ++counters_[counter::packed_stores_reloaded];
  if (the_raft().core().persisted_index() < index) ++counters_[counter::snapshots_ahead];
  const auto taken = storage::open_newest_snapshot(host.disk.memory(), "/data/snapshots", group_id(1));
  if (!taken) return cluster_.complain(name_of(id) + " cannot read its own snapshot: " + taken.error().message());
  const snapshot_mark& mark = (*taken)->info().mark;
  if (const complaint wrong = records_.configurations.snapshot(mark.index, mark.members); !wrong.empty())
    cluster_.complain(name_of(id) + " " + wrong);
}

void raft_member::snapshot_sending(node_id to, log_index index) {
  host.note("sends a snapshot to n" + std::to_string(to.value()));
  sending_[to] = index;
}

void raft_member::snapshot_send_ended(node_id to, log_index, const std::string& why) {
  host.note("snapshot sent: " + why);
  if (!why.empty()) ++counters_[counter::snapshots_broken];
  sending_.erase(to);
  if (host.crashed) return;
  const node::snapshot_traffic before =
      std::exchange(sent_, host.proc->the_node().the_group().metrics().snapshots_sent);
  counters_[counter::snapshot_bytes_sent] += sent_.file_bytes - before.file_bytes;
  counters_[counter::snapshot_bytes_known] += sent_.known_bytes - before.known_bytes;
}

void raft_member::snapshot_ordered(node_id by, node_id to, log_index at_least) {
  host.note("has n" + std::to_string(by.value()) + " send a snapshot to n" + std::to_string(to.value()));
  sending_[to] = at_least;
}

void raft_member::snapshot_order_ended(node_id, node_id to, const std::string& why) {
  host.note("the snapshot was sent by another: " + why);
  ++counters_[why.empty() ? counter::snapshots_delegated : counter::snapshot_orders_failed];
  sending_.erase(to);
}

void raft_member::snapshot_installed(log_index index) {
  host.tell(told::topic::snapshot, "installed a snapshot at " + std::to_string(index.value()));
  ++counters_[counter::snapshots_installed];
  if (cluster_.is_quiet() && plan_.network.bytes_a_second != 0) ++counters_[counter::narrow_snapshots];
  clock_.record("installed", id.value(), index.value());
  if (host.crashed) return;
  const node::applier& a = state();
  records_.committed.starts_after(host.name(), index);
  compare_state();
  rights_before_ = {a.store().accounts().enabled(), a.store().accounts().revision()};
}

void raft_member::patience_changed(std::chrono::microseconds before, const client::timing_report& t) {
  host.note("has a patience of " + phrases::duration_text(t.patience, phrases::time_style::timeout) + ": " +
            health::reason_text(t));
  ++counters_[t.patience > before ? counter::patience_rose : counter::patience_fell];
}

/// Witnesses have no data, but know the members.
void raft_member::compare_state() {
  const node::applier& a = state();
  const std::uint64_t members = payload_hash(a.members().encode());
  cluster_.complain(records_.rosters.holds(host.name(), a.store().applied(), members));
  if (a.is_witness()) return;
  // The state's hash shows a difference in these counts only when it lets a session reach its limit on one member.
  std::uint64_t kept_bytes = 0;
  for (const auto& session : a.store().sessions().capture()) kept_bytes += session->kept_bytes;
  cluster_.complain(records_.states.holds(host.name(), a.store().applied(),
                                          mix(a.store().content_hash() ^ mix(members + kept_bytes))));
}

/// A broken transfer may leave a file to be resumed. There may be only one for each group.
void raft_member::look_at_files() {
  const std::vector<std::string> paths = host.disk.memory().paths();
  const auto unfinished =
      std::count_if(paths.begin(), paths.end(), [](const std::string& p) { return p.ends_with(".part"); });
  if (std::cmp_greater(unfinished, plan_.group.groups))
    cluster_.complain(name_of(id) + " has " + std::to_string(unfinished) + " unfinished transfers");
}

void raft_member::look_at_start() {
  seen_any = false;
  promises_.started();
  patience_ = {};
  sent_ = {};
  look_at_files();
  sending_.clear();
  const node::applier& a = state();
  const hard_state hard = the_raft().core().hard();
  host.recovered = the_raft().core().commit();
  rights_before_ = {a.store().accounts().enabled(), a.store().accounts().revision()};
  if (enforced_.data == host.proc->the_node().self().incarnation && host.recovered < enforced_.entry)
    cluster_.complain(name_of(id) + " forgot the change of rights in entry " + std::to_string(enforced_.entry.value()));
  if (the_raft().core().last_index() == log_index() && !host.told)
    records_.configurations.committed({}, the_raft().core().members());
  records_.committed.starts_after(host.name(), a.applied());
  if (a.applied()) compare_state();
  const bool forgot = hard.term < host.durable.term ||
                      (hard.term == host.durable.term && host.durable.vote && hard.vote != host.durable.vote);
  if (forgot)
    cluster_.complain(name_of(id) + " forgot durable state: it had " + text(host.durable) + " and restarted with " +
                      text(hard));
  counters_[counter::torn_tails] += host.proc->the_node().log().stats().torn_batches;
  look_at();
}

void raft_member::look_at_members(const log_view& log) {
  const raft::core& core = host.proc->the_node().the_raft().core();
  const entry* since = core.members_entry();
  const complaint wrong = records_.configurations.has(
      log, {.in_force = core.members(),
            .since = since != nullptr ? since->index() : log_index(),
            .of = since != nullptr ? since->term() : term(),
            .before = since != nullptr ? core.members_at(since->index().prev()) : core.members()});
  if (!wrong.empty()) cluster_.complain(name_of(id) + " " + wrong);
}

void raft_member::look_at() {
  const raft::core& core = the_raft().core();
  sight s{.soft = core.soft(),
          .first = core.first_index(),
          .last = core.last_index(),
          .last_term = core.term_at(core.last_index()),
          .commit = core.commit(),
          .applied = state().applied(),
          .hard = core.hard()};
  const storage::wal& log = host.proc->the_node().log();
  const bool written = !core.has_ready() && !log.failed() && log.stats().queued_bytes == 0;
  if (s.hard != host.durable && written) host.durable = s.hard;
  if (seen_any && s == seen) return;
  const sight before = std::exchange(seen, s);
  const bool first_look = !std::exchange(seen_any, true);
  if (s.first != before.first) host.note("has its log from " + std::to_string(s.first.value()) + " on");
  // The member receives a snapshot itself, and its log cannot continue the old one.
  if (s.first > before.applied.next()) sending_.clear();
  clock_.record("state", id.value(), s.last.value(), s.commit.value());
  // On a nearly full volume, or if the log grew too much meanwhile, the log is not kept for any transfer.
  if (!log.accepting_puts() || std::cmp_less(log.budget().headroom_bytes, bounded_from) ||
      plan_.group.snapshots.every_bytes < bounded_from)
    sending_.clear();
  for (const auto& [to, index] : sending_)
    if (s.first > index.next())
      cluster_.complain(name_of(id) + " sends a snapshot at " + std::to_string(index.value()) +
                        ", but its log begins at " + std::to_string(s.first.value()));
  cluster_.complain(records_.progress.at(host.name(), {s.hard.term, s.commit, s.applied}));
  look_at_memory(core);
  const log_view view{s.first, s.last, [&](log_index i) { return core.term_at(i); }};
  cluster_.complain(records_.logs.has(host.name(), view));
  if (!cluster_.has_forgotten()) look_at_members(view); // `recover` changes the voters by force
  if (!first_look && s.hard != before.hard) look_at_vote(s.hard);
  if (host.impostor && s.commit) host.blame("takes part, although its disk was wiped");
  if (s.soft != before.soft) learns_since_.clear();
  if (s.soft.role != raft::role::leader) return;
  look_at_promotions();
  cluster_.complain(records_.elections.leads(host.name(), s.soft.term));
  const bool new_leader = first_look || before.soft.role != raft::role::leader || before.soft.term != s.soft.term;
  if (new_leader) {
    look_at_leases();
    cluster_.complain(records_.committed.leader_has_all(host.name(), s.soft.term, view));
  } else if (s.commit > before.commit) {
    look_at_commit(before);
  }
}

void raft_member::look_at_commit(const sight& before) {
  const raft::core& core = the_raft().core();
  const auto blame = [&](const std::string& how) {
    host.blame("leads term " + std::to_string(seen.soft.term.value()) + " and committed entry " +
               std::to_string(seen.commit.value()) + how);
  };
  if (const term of = core.term_at(seen.commit); of != seen.soft.term)
    blame(" of term " + std::to_string(of.value()) + " by counting");
  const entry* const changed = core.members_entry();
  if (changed == nullptr || changed->index() > before.last) return; // other voters may have counted
  const auto peers = core.progress();
  const auto has_it = [&](node_id voter) {
    return voter == id ||
           std::ranges::any_of(peers, [&](const auto& p) { return p.id == voter && p.match >= seen.commit; });
  };
  if (!raft::quorum_holds(core.members(), has_it)) blame(" without a majority of the voters");
}

void raft_member::look_at_promotions() {
  const raft::core& core = the_raft().core();
  for (const node_id learner : core.members().learners) learns_since_.try_emplace(learner, seen.commit);
  std::erase_if(learns_since_, [&](const auto& one) {
    if (std::ranges::count(core.members().learners, one.first) != 0) return false;
    for (const raft::peer_progress& p : core.progress())
      if (p.id == one.first && p.match < one.second && std::ranges::count(core.members().voters, p.id) != 0 &&
          !cluster_.machine_of(p.id).promoted_by_hand)
        host.blame("promotes " + name_of(p.id) + ", which has not caught up");
    return true;
  });
}

/// A candidate asks only when its own vote is durable. So it must remember that vote at every later start.
void raft_member::look_at_vote(const hard_state& given) {
  if (!given.vote || given.vote == id || plan_.changes_members() || cluster_.has_forgotten()) return;
  hard_state& durable = cluster_.machine_of(given.vote).durable;
  if (durable.term < given.term) durable = given;
}

/// Entries that wait to be applied must leave the memory, however slow the state machine is. Other limits apply to
/// entries that are not durable or not committed.
void raft_member::look_at_memory(const raft::core& core) {
  const raft::options& o = plan_.group.raft;
  // That fault gives one member larger limits, and its clients write entries that exceed the usual ones.
  const std::size_t oversized = plan_.lasting == lasting_fault::other_settings ? other_settings_bytes : 0;
  const std::size_t most =
      std::max(o.cache_bytes_max, o.backlog_bytes_max) + o.inflight_bytes_max + o.uncommitted_bytes_max + oversized +
      std::max(o.append_bytes_max, plan_.edits_per_mille != 0 ? frames_under_way : 0) + frames_under_way;
  if (core.cached_bytes() <= most) return;
  // Followers can commit without the leader's disk, until it gives way for that.
  const bool leads = core.soft().role == raft::role::leader;
  if (core.cached_bytes() > most + (leads ? host.proc->the_node().log().stats().queued_bytes : 0))
    cluster_.complain(name_of(id) + " has " + std::to_string(core.cached_bytes()) +
                      " bytes of its log in memory, of which " + std::to_string(most) + " exceed the limit");
}

void raft_member::look_at_patience() {
  if (!plan_.measures_timing() || clock_.now() < look_at_patience_again_) return;
  look_at_patience_again_ = clock_.now() + 10ms;
  const node::timing_options& o = plan_.group.timing;
  const client::timing_report t = the_raft().timing();
  const patience_checker::rules r{.least = std::min(o.least, t.configured),
                                  .most = std::max<coro::duration>(plan_.patience_most(), t.configured),
                                  .minute = o.minute,
                                  .tick = plan_.group.tick};
  if (const std::string wrong = patience_.look(r, t, the_raft().soft(), clock_.now()); !wrong.empty())
    cluster_.complain(name_of(id) + " " + wrong);
}

/// The nodes measure virtual time, so no stage can take longer than the run.
void raft_member::gather_stages(counters& into) {
  const node::group_metrics& g = host.proc->the_node().the_group().metrics();
  into[counter::timed_puts] += g.put.whole.count();
  into[counter::timed_reads] += g.read.whole.count();
  into[counter::leased_reads] += g.read.lease.count();
  const auto run = static_cast<std::uint64_t>(std::chrono::nanoseconds(clock_.elapsed()).count());
  for (const auto* h : {&g.put.inbox, &g.put.propose, &g.put.encode, &g.put.sync, &g.put.commit, &g.put.apply,
                        &g.put.answer, &g.put.whole, &g.put.forward, &g.read.inbox, &g.read.round, &g.read.apply,
                        &g.read.whole, &g.turn, &g.hold, &g.apply_slice, &g.snapshot_slice})
    if (h->max() > run) cluster_.complain(name_of(id) + " measured more time than passed");
  if (g.put.apply.count() > g.put.commit.count() || g.put.answer.count() > g.put.apply.count())
    cluster_.complain(name_of(id) + " answered a put before its commit, by its own measurement");
}

/// In the calm phase, a member that has heard from its leader must keep hearing from it, whatever else is sent:
/// heartbeats do not wait for snapshots.
void raft_member::look_at_candidate() {
  const node_id heard = seen.soft.leader;
  if (!cluster_.is_quiet() || !host.runs() || !heard || heard != cluster_.leader() || heard == id) return;
  const raft::core& leader = cluster_.the_node(heard).the_raft().core();
  if (leader.soft().term != seen.soft.term || std::ranges::count(leader.members().voters, id) == 0) return;
  host.blame("campaigns in the calm phase, although " + name_of(heard) + " leads and can be heard");
}

/// As long as a former leader answers reads because of promises, no other node may be elected (thesis §6.4.1).
void raft_member::look_at_leases() {
  for (const node_id other : cluster_.ids()) {
    if (other == id || !cluster_.machine_of(other).runs()) continue;
    const raft::core& core = cluster_.the_node(other).the_raft().core();
    if (core.soft().term >= seen.soft.term) continue;
    const std::uint64_t now = clock_.clock_of(other.value()).boot_us();
    if (const std::uint64_t until = core.lease_until_us(); until > now)
      host.blame("leads term " + std::to_string(seen.soft.term.value()) + ", but " + name_of(other) +
                 " may answer reads by its lease for " + std::to_string(until - now) + " us");
  }
}

} // namespace quorumd::sim
