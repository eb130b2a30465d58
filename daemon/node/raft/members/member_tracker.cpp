#include "daemon/node/raft/members/member_tracker.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/planted.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {

void member_tracker::follow(std::uint64_t tick) {
  const roster& in_force = seams_.admin.in_force();
  const roster& applied = seams_.state.members().roster();
  std::erase_if(witnesses_, [&](node_id id) { return in_force.records.contains(id) || !reachable_.contains(id); });
  for (const node_id id : in_force.witnesses()) witnesses_.push_back(id);
  seams_.core.set_witnesses(witnesses_);
  for (const roster* r : {&applied, &in_force})
    for (const wire::member& m : r->listed()) reachable_[m.id] = {m, 0};
  for (auto& [id, r] : reachable_) {
    const bool is_one = applied.records.contains(id) || in_force.records.contains(id);
    if (!is_one && r.until == 0) r.until = tick + options_.goodbye_ticks;
  }
  tell();
  check();
  if (std::exchange(told_, applied.index) == applied.index) return;
  seams_.observer.members_changed(applied);
  if (applied.members.joint()) return;
  for (const auto& [id, record] : applied.records)
    if (record.begins_anew && !raft::is_voter(seams_.core.members(), id)) seams_.core.replaced(id);
}

void member_tracker::tell() {
  std::vector<wire::member> all;
  for (const auto& [id, r] : reachable_) all.push_back(r.who);
  seams_.changed(seams_.state.members(), all);
}

void member_tracker::check() {
  if (options_.is_further) return;
  const membership& known = seams_.state.members();
  // A removed member leaves by itself: see maintain().
  if (known.is_void(seams_.self.incarnation) && raft::is_member(known.roster().members, seams_.self.id))
    return seams_.fatal.fatal(coro::fatal_cause::identity,
                              "this node cannot go on: " +
                                  known.objection(seams_.self.id, seams_.self.incarnation).value());
  for (auto& [id, p] : seams_.peers) {
    if (planted(bug::accept_any_data)) break;
    if (!p.up || p.refused || !raft::is_member(known.roster().members, id)) continue;
    if (p.members_index > known.changed_at()) continue; // a change that this node does not know may have replaced it
    const auto objection = known.objection(id, p.incarnation);
    if (!objection) continue;
    p.refused = true;
    seams_.refuse(id, *objection);
  }
}

void member_tracker::told_removed(log_index by) {
  if (by > options_.joined_at) removed_by_ = by;
}

bool member_tracker::maintain(std::uint64_t tick) {
  if (std::erase_if(reachable_, [tick](const auto& r) { return r.second.until != 0 && r.second.until <= tick; }) != 0)
    tell();
  if (options_.is_further) return false;
  // If the log could not tell this node in time, the members that refuse its streams do.
  const bool told = removed_by_ && !seams_.soft.leader;
  if (!told && !applied_removal()) {
    removed_at_ = 0;
    return false;
  }
  if (removed_at_ == 0) {
    removed_at_ = std::max<std::uint64_t>(tick, 1);
    return true;
  }
  if (tick - removed_at_ >= options_.goodbye_ticks)
    seams_.fatal.fatal(coro::fatal_cause::identity,
                       removal() + ", and stops. To have it back as a new member, run 'quorumd member add " +
                           seams_.self.name +
                           "=HOST:PORT', and start it with a new data directory and --join. Keep the old directory "
                           "until you have checked the cluster's data");
  return false;
}

bool member_tracker::applied_removal() const {
  const roster& applied = seams_.state.members().roster();
  return applied.index > options_.joined_at && !raft::is_member(applied.members, seams_.self.id) &&
         !raft::is_member(seams_.core.members(), seams_.self.id) && seams_.state.applied() >= options_.recovered;
}

std::string member_tracker::removal() const {
  const std::string by =
      applied_removal() ? "by entry " + std::to_string(seams_.state.members().roster().index.value()) + " of the log"
                        : "its members as of entry " + std::to_string(removed_by_.value()) + " refuse it";
  return seams_.self.name + " was removed from cluster " + seams_.self.cluster_name + " (" + by + ")";
}

} // namespace quorumd::node
