#include "daemon/node/raft/members/incarnation_recorder.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>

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
  const membership& known = state_.members();
  std::map<node_id, incarnation> all;
  if (!known.recorded(core_.self())) all.emplace(core_.self(), identity_.incarnation);
  for (const auto& [id, p] : peers_)
    if (p.up && !p.refused && raft::is_member(core_.members(), id) && !known.recorded(id))
      all.emplace(id, p.incarnation);
  return all;
}

void incarnation_recorder::record(node_id member, incarnation i) {
  propose(member, i);
  observer_.incarnation_recorded(member, i);
}

void incarnation_recorder::propose(node_id member, incarnation i) {
  const std::vector<std::byte> payload = membership::encode(member, i);
  proposal p(arena_, payload.size(), entry_kind::incarnations);
  std::ranges::copy(payload, p.payload().begin());
  p.finish();
  (void)core_.propose({&p, 1}); // if this node no longer leads, the next leader records it
}

} // namespace quorumd::node
