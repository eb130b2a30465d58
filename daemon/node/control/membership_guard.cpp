#include "daemon/node/control/membership_guard.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/planted.hpp"

#include <algorithm>

namespace quorumd::node {

void membership_guard::check() {
  const membership& known = deps_.state.members();
  // A removed member leaves by itself: see maintain().
  if (known.is_void(deps_.self.incarnation) && raft::is_member(known.roster().members, deps_.self.id))
    return deps_.fatal.fatal(coro::fatal_cause::identity,
                             "this node cannot go on: " +
                                 known.objection(deps_.self.id, deps_.self.incarnation).value());
  for (auto& [id, p] : deps_.peers) {
    if (planted(bug::accept_any_data)) break;
    if (!p.up || p.refused || !raft::is_member(known.roster().members, id)) continue;
    if (p.members_index > known.changed_at()) continue; // a change that this node does not know may have replaced it
    const auto objection = known.objection(id, p.incarnation);
    if (!objection) continue;
    p.refused = true;
    deps_.streams.refuse(id, *objection);
  }
}

void membership_guard::told_removed(log_index by) {
  if (by > options_.joined_at) removed_by_ = by;
}

bool membership_guard::maintain(std::uint64_t tick) {
  // If the log could not tell this node in time, the members that refuse its streams do.
  const bool told = removed_by_ && !deps_.soft.leader;
  if (!told && !applied_removal()) {
    removed_at_ = 0;
    return false;
  }
  if (removed_at_ == 0) {
    removed_at_ = std::max<std::uint64_t>(tick, 1);
    return true;
  }
  if (tick - removed_at_ >= options_.goodbye_ticks)
    deps_.fatal.fatal(coro::fatal_cause::identity,
                      removal() + ", and stops. To have it back as a new member, run 'quorumd member add " +
                          deps_.self.name +
                          "=HOST:PORT', and start it with a new data directory and --join. Keep the old directory "
                          "until you have checked the cluster's data");
  return false;
}

bool membership_guard::applied_removal() const {
  const roster& applied = deps_.state.members().roster();
  return applied.index > options_.joined_at && !raft::is_member(applied.members, deps_.self.id) &&
         !raft::is_member(deps_.core.members(), deps_.self.id) && deps_.state.applied() >= options_.recovered;
}

std::string membership_guard::removal() const {
  const std::string by =
      applied_removal() ? "by entry " + std::to_string(deps_.state.members().roster().index.value()) + " of the log"
                        : "its members as of entry " + std::to_string(removed_by_.value()) + " refuse it";
  return deps_.self.name + " was removed from cluster " + deps_.self.cluster_name + " (" + by + ")";
}

} // namespace quorumd::node
