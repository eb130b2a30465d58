#include "daemon/node/raft/members/incarnation_recorder.hpp"

#include "consensus/raft/quorum.hpp"

namespace quorumd::node {
namespace {
constexpr std::uint64_t patience_ticks = 50; // until what was proposed is applied
} // namespace

/// A member is not ready before its record, so only repetitions wait.
void incarnation_recorder::maintain(std::uint64_t tick) {
  std::erase_if(proposed_at_, [tick](const auto& each) { return tick - each.second >= patience_ticks; });
  for (const auto& [id, data] : unrecorded())
    if (proposed_at_.emplace(id, tick).second) record(id, data);
}

void incarnation_recorder::record() {
  for (const auto& [id, data] : unrecorded()) record(id, data);
}

std::map<node_id, incarnation> incarnation_recorder::unrecorded() const {
  const membership& known = seams_.state.members();
  std::map<node_id, incarnation> all;
  if (!known.recorded(seams_.self.id)) all.emplace(seams_.self.id, seams_.self.incarnation);
  for (const auto& [id, p] : seams_.peers)
    if (p.up && !p.refused && raft::is_member(seams_.core.members(), id) && !known.recorded(id))
      all.emplace(id, p.incarnation);
  return all;
}

void incarnation_recorder::record(node_id member, incarnation i) {
  // If this node no longer leads, the next leader records it.
  (void)seams_.log.propose(entry_kind::incarnations, membership::encode(member, i));
  seams_.observer.incarnation_recorded(member, i);
}

} // namespace quorumd::node
