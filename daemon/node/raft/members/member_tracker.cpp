#include "daemon/node/raft/members/member_tracker.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {

void member_tracker::follow(std::uint64_t tick) {
  const roster& in_force = deps_.admin.in_force();
  const roster& applied = deps_.state.members().roster();
  std::erase_if(witnesses_, [&](node_id id) { return in_force.records.contains(id) || !reachable_.contains(id); });
  for (const node_id id : in_force.witnesses()) witnesses_.push_back(id);
  deps_.core.set_witnesses(witnesses_);
  for (const roster* r : {&applied, &in_force})
    for (const wire::member& m : r->listed()) reachable_[m.id] = {m, 0};
  for (auto& [id, r] : reachable_) {
    const bool is_one = applied.records.contains(id) || in_force.records.contains(id);
    if (!is_one && r.until == 0) r.until = tick + goodbye_ticks_;
  }
  if (std::exchange(told_, applied.index) == applied.index) return;
  deps_.observer.members_changed(applied);
  if (applied.members.joint()) return;
  for (const auto& [id, record] : applied.records)
    if (record.begins_anew && !raft::is_voter(deps_.core.members(), id)) deps_.core.replaced(id);
}

std::vector<wire::member> member_tracker::reachable() const {
  std::vector<wire::member> all;
  for (const auto& [id, r] : reachable_) all.push_back(r.who);
  return all;
}

bool member_tracker::forget_removed(std::uint64_t tick) {
  return std::erase_if(reachable_, [tick](const auto& r) { return r.second.until != 0 && r.second.until <= tick; }) !=
         0;
}

} // namespace quorumd::node
