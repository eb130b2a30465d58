#include "tests/sim/member.hpp"

#include <algorithm>
#include <array>

namespace quorumd::sim {

/// Combines the main facts about the cluster into a few bits, so that rare situations can be recognized.
std::uint32_t cluster::situation() const {
  const auto lives = [&](const member& m) {
    return m.now == member::phase::up && m.seen_any && m.paused_until <= clock_.now();
  };
  const member* leads = nullptr;
  std::uint32_t leaders = 0;
  bool stands = false;
  for (const auto& m : members_) {
    if (m->now != member::phase::up || !m->seen_any) continue;
    stands |= m->seen.soft.role == raft::role::candidate;
    if (m->seen.soft.role != raft::role::leader) continue;
    ++leaders;
    if (leads == nullptr || leads->seen.soft.term < m->seen.soft.term) leads = m.get();
  }
  std::uint32_t s = std::min(leaders, 2U) * 2 + (stands ? 1 : 0);
  if (leads == nullptr) return s;
  const raft::core& core = leads->proc->the_node().the_raft().core();
  const configuration& known = core.members();
  const auto gone = static_cast<std::size_t>(
      std::count_if(known.voters.begin(), known.voters.end(), [&](node_id id) { return !lives(at(id)); }));
  bool conflicts = false;
  bool needs_snapshot = false;
  bool differ = false;
  for (const auto& m : members_) {
    if (m.get() == leads || m->now != member::phase::up || !m->seen_any) continue;
    conflicts |= m->seen.last > leads->seen.last ||
                 (m->seen.last >= leads->seen.first && core.term_at(m->seen.last) != m->seen.last_term);
    needs_snapshot |= m->seen.last.next() < leads->seen.first;
    differ |= m->proc->the_node().the_raft().core().members() != known;
  }
  for (const bool is : {gone != 0, 2 * gone >= known.voters.size(), conflicts, needs_snapshot, differ, known.joint(),
                        core.changing_members(), !known.learners.empty(), !leads->votes(leads->id), !lives(*leads),
                        leads->deaf_since.has_value()})
    s = 2 * s + (is ? 1 : 0);
  return s;
}

} // namespace quorumd::sim
