#include "tests/sim/raft/raft_checker.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::uint64_t spare_entries = 64; // entries that may follow a snapshot while the next one is taken

/// The average time in which a member writes two snapshots: one that is under way at the last entry, and the next one.
/// Each slice is a job, and has at least an eighth of its maximum size.
coro::duration two_snapshots(const plan& p, const replica& r) {
  const kv::store& s = r.group.the_keyspace().store();
  const std::uint64_t records = s.current().value() - s.compacted().value() + s.keys();
  const std::uint64_t slices = 1 + 8 * r.group.queues().stored_bytes() / p.group.snapshots.slice_bytes;
  return p.snapshot_worker.most * (p.load.keyspaces != 0 ? slices : std::min(records, slices));
}

} // namespace

raft_checker::raft_checker(cluster& c)
    : cluster_(c)
    , reaches_(c.ids().size()) {
  for (const node_id id : c.ids()) members_.push_back(std::make_unique<raft_member>(c.machine_of(id), records_));
}

void raft_checker::stepped(node_id ran) {
  if (ran) {
    raft_member& m = at(ran);
    m.look_at();
    m.look_at_patience();
    look_at_leader(m);
    look_at_learners(m);
    // `recover` changes the voters of all groups at once, so group 1 may commit that first.
    const bool is_recovered = plan_.act == operator_act::recover && cluster_.has_forgotten();
    if (plan_.load.keyspaces != 0 && !is_recovered)
      cluster_.complain(groups_.look(m.host.name(), m.host.proc->the_node()));
  }
  look_at_service();
}

void raft_checker::gather(counters& into) {
  into[counter::majorities_alone] += static_cast<std::uint64_t>(service_.stood() / 1ms);
  into[counter::elections] += records_.elections.terms();
  into[counter::suffix_truncations] += records_.logs.suffixes_truncated();
  into[counter::states_compared] += records_.states.compared();
  for (const auto& m : members_)
    if (m->host.runs()) m->gather_stages(into);
}

std::uint64_t raft_checker::leaderships() const {
  std::map<group_id, term> highest;
  for (const node_id id : voters())
    if (cluster_.up(id))
      for (const replica& r : replicas_of(cluster_.the_node(id)))
        highest[r.id] = std::max(highest[r.id], r.core.soft().term);
  std::uint64_t sum = 0;
  for (const auto& [id, t] : highest) sum += t.value();
  return sum;
}

node_id raft_checker::leader() const {
  node_id best;
  term newest;
  for (const auto& m : members_) {
    if (m->host.now != machine::phase::up || m->seen.soft.role != raft::role::leader || m->seen.soft.term < newest)
      continue;
    newest = m->seen.soft.term;
    best = m->id;
  }
  return best;
}

const node::roster& raft_checker::roster() const {
  const raft_member* knows = nullptr;
  for (const auto& m : members_) {
    if (m->host.now != machine::phase::up || !m->host.proc->has_node()) continue;
    if (knows == nullptr || m->id == leader() || (knows->id != leader() && m->seen.applied > knows->seen.applied))
      knows = m.get();
  }
  static const node::roster unknown;
  return knows == nullptr ? unknown : knows->the_raft().members().tracker().in_force();
}

std::vector<node_id> raft_checker::members() const {
  std::vector<node_id> all;
  for (const auto& [id, record] : roster().records)
    if (id != without_machine) all.push_back(id);
  return all;
}

std::vector<node_id> raft_checker::with_data() const {
  std::vector<node_id> all;
  for (const auto& [id, record] : roster().records)
    if (!record.witness && id != without_machine) all.push_back(id);
  return all.empty() ? cluster_.ids() : all;
}

/// Describes the end of the member's log, and its configuration.
std::string raft_checker::standing(node_id id) const {
  const raft::core& c = at(id).the_raft().core();
  std::string s = "at " + std::to_string(c.last_index().value()) + " of term " +
                  std::to_string(c.term_at(c.last_index()).value()) + ", committed " +
                  std::to_string(c.commit().value()) + ", members";
  const auto add = [&s](const char* what, const std::vector<node_id>& ids) {
    if (ids.empty()) return;
    s += what;
    for (const node_id id : ids) s += " " + std::to_string(id.value());
  };
  add(" vote:", c.members().voters);
  add(" from:", c.members().outgoing);
  add(" learn:", c.members().learners);
  return s;
}

std::string raft_checker::why_not_settled() const {
  std::map<group_id, std::pair<log_index, term>> ends;
  for (const node_id id : members()) {
    if (!cluster_.up(id)) return name_of(id) + " is not up";
    const std::vector<replica> all = replicas_of(at(id).host.proc->the_node());
    if (all.size() < roster().groups.count) return name_of(id) + " lacks a group";
    if (cluster_.the_node(id).log().lacks_entries()) return name_of(id) + " lacks the entries that it has lost";
    if (std::ranges::count(cluster_.with_data(), id) != 0 && !cluster_.the_node(id).the_keyspace().store().settings())
      return name_of(id) + " lacks the cluster's settings";
    for (const replica& r : all) {
      const auto it = [&](const std::string& what) {
        return name_of(id) + what + " in group " + std::to_string(r.id.value());
      };
      const std::pair end(r.core.last_index(), r.core.term_at(r.core.last_index()));
      if (r.group.the_keyspace().state().is_loading()) return it(" still loads a snapshot");
      if (r.group.queues().applied() != end.first) return it(" has not applied its log");
      if (ends.try_emplace(r.id, end).first->second != end) return it(" has another log than the others");
      const node::snapshot_policy& s = plan_.group.snapshots;
      // A large state also keeps a log of twice its size.
      const std::uint64_t state = r.group.queues().stored_bytes();
      const log_index until =
          state > s.large_state_bytes ? cluster_.the_node(id).log().first_within(r.id, 2 * state) : end.first.next();
      const std::uint64_t kept = until - std::min(until, r.core.first_index());
      // On a slow disk, with about one record at a time, the snapshots may take longer than this test waits.
      if (kept > s.trailing_entries + 2 * s.every_entries + spare_entries && two_snapshots(plan_, r) < 10s)
        return it(" may take snapshots, but keeps " + std::to_string(kept) + " entries");
    }
  }
  return {};
}

/// A leader that cannot exchange messages with a majority must step down in time (thesis §6.2). Otherwise its clients
/// would wait in vain, and it would delay members that it can still reach. Every member that it reached within an
/// election timeout counts, even if they were reachable one after another.
void raft_checker::look_at_leader(raft_member& m) {
  reach& r = reaches_[place_of(m.id)];
  if (m.seen.soft.role != raft::role::leader || clock_.now() < r.look_again) {
    if (m.seen.soft.role != raft::role::leader) r.deaf_since.reset();
    return;
  }
  r.look_again = clock_.now() + 5ms;
  const coro::duration timeout = plan_.patience_most();
  const std::uint64_t one = m.id.value();
  for (const auto& other : members_) {
    const std::uint64_t two = other->id.value();
    if (fabric_.up(two) && !cluster_.paused(other->id) && !fabric_.blocked(one, two) && !fabric_.blocked(two, one))
      r.heard[other->id] = clock_.now();
  }
  const auto hears = [&](node_id id) { return id == m.id || clock_.now() - r.heard[id] <= timeout; };
  if (raft::quorum_holds(m.the_raft().core().members(), hears)) {
    r.deaf_since.reset();
    return;
  }
  if (!r.deaf_since) r.deaf_since = clock_.now();
  r.deaf_since = std::max(*r.deaf_since, m.host.disturbed_at);
  const coro::duration patience = timeout + plan_.network.slow_most + 300ms;
  if (clock_.now() - *r.deaf_since > patience)
    cluster_.complain("n" + std::to_string(m.id.value()) + " leads term " + std::to_string(m.seen.soft.term.value()) +
                      " although it has heard no majority for longer than an election timeout");
}

/// Only if the plan has no other faults that may delay an election: see plan::failover_most().
void raft_checker::look_at_service() {
  if (clock_.now() < look_again_ || !plan_.bounds_failover()) return;
  look_again_ = clock_.now() + 5ms;
  const auto lives = [&](const raft_member& m) {
    return m.host.now == machine::phase::up && std::max(m.host.paused_until, m.host.clock_stands_until) <= clock_.now();
  };
  const auto hear = [&](const raft_member& a, const raft_member& b) {
    return !fabric_.blocked(a.id.value(), b.id.value()) && !fabric_.blocked(b.id.value(), a.id.value());
  };
  service_checker::sight s{.voters = members_.size()};
  const raft_member* leads = nullptr;
  for (const auto& m : members_) {
    const std::size_t v = place_of(m->id);
    s.disturbed[v] = m->host.starts + fabric_.cuts();
    if (!lives(*m)) continue;
    std::size_t heard = 1;
    for (const auto& other : members_) {
      if (other == m || !hear(*m, *other)) continue;
      s.hears[v] |= std::uint32_t{1} << place_of(other->id);
      heard += lives(*other) ? 1 : 0;
    }
    if (std::max(m->host.disk_slow_until, m->host.disk_full_until) <= clock_.now()) s.working |= std::uint32_t{1} << v;
    s.committed = std::max(s.committed, m->seen.commit.value());
    if (m->seen.soft.role != raft::role::leader || heard <= members_.size() / 2) continue;
    if (leads == nullptr || leads->seen.soft.term < m->seen.soft.term) leads = m.get();
  }
  s.leads = leads != nullptr;
  s.waits = s.leads && leads->seen.commit < leads->seen.last;
  cluster_.complain(service_.look(s, clock_.now()));
}

/// Checks the learners on the leader.
void raft_checker::look_at_learners(raft_member& m) {
  if (m.seen.soft.role != raft::role::leader || !m.seen.soft.serving || clock_.now() < look_at_learners_again_) return;
  look_at_learners_again_ = clock_.now() + 10ms;
  const raft::core& core = m.the_raft().core();
  const node::roster& members = m.the_raft().members().tracker().in_force();
  const std::pair<node_id, term> led{m.id, m.seen.soft.term};
  const bool at_rest =
      !core.changing_members() && m.state().applied() >= members.index && m.host.disturbed_at < clock_.now();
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
  cluster_.complain(promotions_.look(learners, core.last_index(), clock_.now()));
}

/// Combines the main facts about the cluster into a few bits, so that rare situations can be recognized.
std::uint32_t raft_checker::situation() const {
  const auto lives = [&](const raft_member& m) {
    return m.host.now == machine::phase::up && m.seen_any && m.host.paused_until <= clock_.now();
  };
  const raft_member* leads = nullptr;
  std::uint32_t leaders = 0;
  bool stands = false;
  for (const auto& m : members_) {
    if (m->host.now != machine::phase::up || !m->seen_any) continue;
    stands |= m->seen.soft.role == raft::role::candidate;
    if (m->seen.soft.role != raft::role::leader) continue;
    ++leaders;
    if (leads == nullptr || leads->seen.soft.term < m->seen.soft.term) leads = m.get();
  }
  std::uint32_t s = std::min(leaders, 2U) * 2 + (stands ? 1 : 0);
  if (leads == nullptr) return s;
  const raft::core& core = leads->the_raft().core();
  const configuration& known = core.members();
  const auto gone = static_cast<std::size_t>(
      std::count_if(known.voters.begin(), known.voters.end(), [&](node_id id) { return !lives(at(id)); }));
  bool conflicts = false;
  bool needs_snapshot = false;
  bool differ = false;
  for (const auto& m : members_) {
    if (m.get() == leads || m->host.now != machine::phase::up || !m->seen_any) continue;
    conflicts |= m->seen.last > leads->seen.last ||
                 (m->seen.last >= leads->seen.first && core.term_at(m->seen.last) != m->seen.last_term);
    needs_snapshot |= m->seen.last.next() < leads->seen.first;
    differ |= m->the_raft().core().members() != known;
  }
  for (const bool is : {gone != 0, 2 * gone >= known.voters.size(), conflicts, needs_snapshot, differ, known.joint(),
                        core.changing_members(), !known.learners.empty(), !raft::is_voter(known, leads->id),
                        !lives(*leads), reaches_[place_of(leads->id)].deaf_since.has_value()})
    s = 2 * s + (is ? 1 : 0);
  return s;
}

} // namespace quorumd::sim
