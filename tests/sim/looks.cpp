#include "consensus/raft/quorum.hpp"
#include "tests/sim/member.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

// Checks of the members besides the safety of their logs: agreement at rest, promises to a leader, memory, learners
// that wait for promotion, patience, and measured times.
namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::size_t frames_under_way = 65536; // log entries in memory, in addition to all counted bytes
constexpr std::uint64_t spare_entries = 64;     // entries that may follow a snapshot while the next one is taken

/// The average time in which a member writes two snapshots: one that is under way at the last entry, and the next one.
/// Each slice is a job, and has at least an eighth of its maximum size.
coro::duration two_snapshots(const plan& p, const replica& r) {
  const kv::store& s = r.group.the_keyspace().store();
  const std::uint64_t records = s.current().value() - s.compacted().value() + s.keys();
  const std::uint64_t slices = 1 + 8 * r.group.queues().stored_bytes() / p.group.snapshots.slice_bytes;
  return p.snapshot_worker.most * (p.load.keyspaces != 0 ? slices : std::min(records, slices));
}
} // namespace

std::string cluster::why_not_settled() const {
  std::map<group_id, std::pair<log_index, term>> ends;
  for (const node_id id : members()) {
    if (!up(id)) return name_of(id) + " is not up";
    const std::vector<replica> all = replicas_of(at(id).proc->the_node());
    if (all.size() < roster().groups.count) return name_of(id) + " lacks a group";
    for (const replica& r : all) {
      const auto it = [&](const std::string& what) {
        return name_of(id) + what + " in group " + std::to_string(r.id.value());
      };
      const std::pair end(r.core.last_index(), r.core.term_at(r.core.last_index()));
      if (r.group.queues().applied() != end.first) return it(" has not applied its log");
      if (ends.try_emplace(r.id, end).first->second != end) return it(" has another log than the others");
      const std::uint64_t kept = end.first - r.core.first_index().prev();
      const node::snapshot_policy& s = plan_.group.snapshots;
      // On a slow disk, with about one record at a time, the snapshots may take longer than this test waits.
      if (kept > s.trailing_entries + 2 * s.every_entries + spare_entries && two_snapshots(plan_, r) < 10s)
        return it(" may take snapshots, but keeps " + std::to_string(kept) + " entries");
    }
  }
  return {};
}

/// As long as a former leader answers reads because of promises, no other node may be elected (thesis §6.4.1).
void cluster::look_at_leases(const member& leads) {
  for (const auto& m : members_) {
    if (m->id == leads.id || m->now != member::phase::up || !m->proc->has_node()) continue;
    const raft::core& core = m->the_raft().core();
    if (core.soft().term >= leads.seen.soft.term) continue;
    const std::uint64_t now = clock_.clock_of(m->id.value()).boot_us();
    if (const std::uint64_t until = core.lease_until_us(); until > now)
      complain(name_of(leads.id) + " leads term " + std::to_string(leads.seen.soft.term.value()) + ", but " +
               name_of(m->id) + " may answer reads by its lease for " + std::to_string(until - now) + " us");
  }
}

/// Entries that wait to be applied must leave the memory, however slow the state machine is. Other limits apply to
/// entries that are not durable or not committed.
void cluster::look_at_memory(const member& m, const raft::core& core) {
  const raft::options& o = plan_.group.raft;
  const std::size_t most = std::max(o.cache_bytes_max, o.backlog_bytes_max) + o.inflight_bytes_max +
                           o.uncommitted_bytes_max + o.append_bytes_max + frames_under_way;
  if (core.cached_bytes() > most)
    complain(name_of(m.id) + " has " + std::to_string(core.cached_bytes()) + " bytes of its log in memory, of which " +
             std::to_string(most) + " exceed the limit");
}

/// Checks the learners on the leader.
void cluster::look_at_learners(member& m) {
  if (m.seen.soft.role != raft::role::leader || !m.seen.soft.serving || clock_.now() < look_at_learners_again_) return;
  look_at_learners_again_ = clock_.now() + 10ms;
  const raft::core& core = m.the_raft().core();
  const node::roster& members = m.the_raft().members().admin().in_force();
  const std::pair<node_id, term> led{m.id, m.seen.soft.term};
  const bool at_rest =
      !core.changing_members() && m.state().applied() >= members.index && m.disturbed_at < clock_.now();
  if (std::exchange(promoting_, led) != led || !at_rest) return promotions_.begin_anew();
  if (plan_.has_groups()) return; // a learner must catch up in all of them
  std::vector<promotion_checker::learner> learners;
  for (const raft::peer_progress& p : core.progress()) {
    const auto record = members.records.find(p.id);
    if (record == members.records.end() || !record->second.promotes) continue;
    if (!raft::is_voter(core.members(), p.id) && m.state().members().recorded(p.id) && p.recently_active &&
        p.state == raft::peer_progress::state::replicate)
      learners.push_back({p.id, p.match});
  }
  complain(promotions_.look(learners, core.last_index(), clock_.now()));
}

void cluster::member::patience_changed(std::chrono::microseconds before, const client::timing_report& t) {
  note("has a patience of " + client::timeout_text(t.patience) + ": " + client::reason_text(t));
  ++owner.counters_[t.patience > before ? counter::patience_rose : counter::patience_fell];
}

void cluster::look_at_patience(member& m) {
  if (!plan_.measures_timing() || clock_.now() < m.look_at_patience_again) return;
  m.look_at_patience_again = clock_.now() + 10ms;
  const node::timing_options& o = plan_.group.timing;
  const client::timing_report t = m.the_raft().timing();
  const patience_checker::rules r{.least = std::min(o.least, t.configured),
                                  .most = plan_.patience_most(),
                                  .minute = o.minute,
                                  .tick = plan_.group.tick};
  if (const std::string wrong = m.patience.look(r, t, m.the_raft().soft(), clock_.now()); !wrong.empty())
    complain(name_of(m.id) + " " + wrong);
}

/// Pauses one of the node's threads while the others continue.
void cluster::hold_up(node_id id, coro::duration length) {
  member& m = at(id);
  if (m.now != member::phase::up || paused(id) || !m.proc->has_node()) return;
  ++counters_[counter::held_up_threads];
  m.tell(told::topic::fault, "has a thread that pauses for " + std::to_string(length / 1ms) + " ms");
  m.disturbed_at = std::max(m.disturbed_at, clock_.now() + length);
  m.clock_stands_until = std::max(m.clock_stands_until, clock_.now() + length);
  m.proc->the_node().call([](node::keyspace&) {}); // starts a turn, which reads the clock now
  clock_.hold_up(m.proc->the_node().group_loop(), length);
}

/// Sets the speed of a slow machine until the cluster is healed.
void cluster::set_pace(const member& m) {
  const bool slow = m.id.value() == plan_.slow_member && !healed_;
  clock_.slow_down(m.id.value(), slow ? plan_.slow_times : 1);
}

/// The nodes measure virtual time, so no stage can take longer than the run.
void cluster::gather_stages(const member& m, counters& into) {
  const node::group_metrics& g = m.proc->the_node().the_group().metrics();
  into[counter::timed_puts] += g.put.whole.count();
  into[counter::timed_reads] += g.read.whole.count();
  into[counter::leased_reads] += g.read.lease.count();
  const auto run = static_cast<std::uint64_t>(std::chrono::nanoseconds(clock_.elapsed()).count());
  for (const auto* h : {&g.put.inbox, &g.put.propose, &g.put.encode, &g.put.sync, &g.put.commit, &g.put.apply,
                        &g.put.answer, &g.put.whole, &g.put.forward, &g.read.inbox, &g.read.round, &g.read.apply,
                        &g.read.whole, &g.turn, &g.hold, &g.apply_slice, &g.snapshot_slice})
    if (h->max() > run) complain("n" + std::to_string(m.id.value()) + " measured more time than passed");
  if (g.put.apply.count() > g.put.commit.count() || g.put.answer.count() > g.put.apply.count())
    complain("n" + std::to_string(m.id.value()) + " answered a put before its commit, by its own measurement");
}

} // namespace quorumd::sim
