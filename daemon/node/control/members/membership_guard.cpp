#include "daemon/node/control/members/membership_guard.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <format>

namespace quorumd::node {

void membership_guard::check() {
  const membership& known = state_.members();
  // A removed member leaves by itself: see maintain().
  if (known.is_void(identity_.incarnation) && raft::is_member(known.roster().members, core_.self()))
    return turn_.fatal.fatal(coro::fatal_cause::identity,
                             std::format("this node cannot go on: {}",
                                         known.objection(core_.self(), identity_.incarnation).value().message()));
  for (auto& [id, p] : peers_) {
    if (!p.up || p.refused || !raft::is_member(known.roster().members, id)) continue;
    if (p.members_index > known.changed_at()) continue; // a change that this node does not know may have replaced it
    const auto objection = known.objection(id, p.incarnation);
    if (!objection) continue;
    p.refused = true;
    streams_.refuse(id, objection->message());
  }
}

void membership_guard::told_removed(log_index by) {
  if (by > core_.settings().joined_at) removed_by_ = by;
}

bool membership_guard::maintain(std::uint64_t tick) {
  // If the log could not tell this node in time, the members that refuse its streams do.
  const bool told = removed_by_ && !soft_.leader;
  if (!told && !applied_removal()) {
    removed_at_ = 0;
    return false;
  }
  if (removed_at_ == 0) {
    removed_at_ = std::max<std::uint64_t>(tick, 1);
    return true;
  }
  if (tick - removed_at_ >= goodbye_ticks_)
    turn_.fatal.fatal(
        coro::fatal_cause::identity,
        std::format(
            "{}, and stops. To have it back as a new member, run 'quorumd member add {}=HOST:PORT', and start it with "
            "a new data directory and --join. Keep the old directory until you have checked the cluster's data",
            removal(), identity_.name));
  return false;
}

bool membership_guard::applied_removal() const {
  const roster& applied = state_.members().roster();
  return applied.index > core_.settings().joined_at && !raft::is_member(applied.members, core_.self()) &&
         !raft::is_member(core_.members(), core_.self()) && state_.applied() >= ready_.recovered();
}

std::string membership_guard::removal() const {
  const std::string by = applied_removal()
                             ? std::format("by entry {} of the log", state_.members().roster().index.value())
                             : std::format("its members as of entry {} refuse it", removed_by_.value());
  return std::format("{} was removed from cluster {} ({})", identity_.name, identity_.cluster_name, by);
}

} // namespace quorumd::node
