#include "daemon/node/administration/succession.hpp"

#include "consensus/raft/quorum.hpp"
#include "daemon/node/administration/group_members.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::uint64_t query_ticks = 50;
constexpr std::uint64_t hand_over_ticks = 100;     // until the next try
constexpr std::uint64_t well_ticks = 500;          // a preferred member has to keep up for so long before it leads
constexpr std::uint64_t keeps_up_entries = 10'000; // it may lag so much, because it gets them before it leads

} // namespace

void succession::maintain(std::uint64_t ticks) {
  now_ = ticks;
  priorities_.follow(seams_.admin.in_force().records); // a follower warns of a missing time zone before it leads
  if (!leads()) {
    candidate_ = node_id();
    return;
  }
  if (why_not().empty())
    seek_preferred();
  else
    seek_room();
}

std::string succession::why_not() const {
  if (!seams_.corrupt.empty()) return seams_.corrupt;
  return seams_.wal.accepting_puts() ? std::string() : seams_.wal.space().message;
}

void succession::seek_room() {
  if (now_ - asked_at_ < query_ticks) return;
  asked_at_ = now_;
  for (const auto& [id, p] : seams_.peers) ask(id);
}

void succession::seek_preferred() {
  node_id best = preferred();
  candidate_is_equal_ = !best;
  if (!best) best = equal_with_fewer_groups();
  if (best != candidate_) {
    candidate_ = best;
    candidate_since_ = now_;
  }
  if (!candidate_ || now_ - candidate_since_ < well_ticks || now_ - asked_at_ < query_ticks) return;
  asked_at_ = now_;
  ask(candidate_);
}

/// The voter with the highest priority, above this node's, that keeps up. Between equals, the current candidate
/// stays, because under load the longest log changes all the time. Otherwise the longest log decides.
node_id succession::preferred() const {
  const roster& members = seams_.admin.in_force();
  if (members.members.joint()) return {};
  const std::chrono::milliseconds time(seams_.clock.calendar_ms());
  std::uint8_t highest = priorities_.of(seams_.self, time);
  log_index longest;
  node_id best;
  for (const raft::peer_progress& p : seams_.core.progress()) {
    const auto record = members.records.find(p.id);
    if (record == members.records.end() || record->second.witness) continue;
    if (!raft::is_voter(members.members, p.id) || !keeps_up(p.id)) continue;
    const std::uint8_t its = priorities_.of(p.id, time);
    if (its < highest || (its == highest && !best)) continue;
    if (its == highest && p.id != candidate_ && (best == candidate_ || p.match <= longest)) continue;
    highest = its;
    longest = p.match;
    best = p.id;
  }
  return best;
}

node_id succession::equal_with_fewer_groups() const {
  if (seams_.group == wire::first_group) return {};
  const roster& members = seams_.admin.in_force();
  const std::chrono::milliseconds time(seams_.clock.calendar_ms());
  std::vector<node_id> willing;
  for (const auto& [id, record] : members.records)
    if (!record.witness && raft::is_voter(members.members, id) && keeps_up(id) &&
        priorities_.of(id, time) == priorities_.of(seams_.self, time))
      willing.push_back(id);
  return less_burdened(seams_.board->groups(), seams_.group, seams_.self, willing);
}

bool succession::keeps_up(node_id id) const {
  for (const raft::peer_progress& p : seams_.core.progress())
    if (p.id == id)
      return p.recently_active && p.state == raft::peer_progress::state::replicate &&
             p.match + keeps_up_entries >= seams_.core.last_index();
  return false;
}

void succession::ask(node_id id) {
  const auto p = seams_.peers.find(id);
  if (p == seams_.peers.end() || !p->second.up || p->second.refused) return;
  seams_.transport.send(id, wire::status_query{.id = room_query(), .group = seams_.group});
}

bool succession::answered(std::uint64_t query, node_id member, const client::status_row& its) {
  if (query != room_query()) return false;
  if (!leads() || !its.corrupt.empty() || !keeps_up(member)) return true;
  if (!its.accepting && seams_.corrupt.empty())
    return true; // a corrupt leader refuses even deletes, so a full member is better
  if (const std::string why = why_not(); !why.empty())
    hand_over_to(member, why);
  else if (member == candidate_ && now_ - candidate_since_ >= well_ticks)
    hand_over_to(member, candidate_is_equal_ ? "it leads fewer groups" : "its priority is higher");
  return true;
}

void succession::hand_over_to(node_id to, const std::string& why) {
  if (handed_over_at_ != 0 && now_ - handed_over_at_ < hand_over_ticks) return; // one at a time
  if (!seams_.core.transfer_leadership(to)) return;
  handed_over_at_ = now_;
  seams_.observer.handing_over(to, why);
  seams_.wake.set();
}

} // namespace quorumd::node
