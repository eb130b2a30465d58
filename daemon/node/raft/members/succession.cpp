#include "daemon/node/raft/members/succession.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/planted.hpp"
#include "daemon/node/raft/members/group_members.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::uint64_t query_ticks = 50;
constexpr std::uint64_t hand_over_ticks = 100;     // until the next try
constexpr std::uint64_t well_ticks = 500;          // a preferred member has to keep up for so long before it leads
constexpr std::uint64_t answer_ticks = 300;        // then a silent candidate is passed over
constexpr std::uint64_t hold_down_ticks = 1000;    // after the volume has filled up
constexpr std::uint64_t keeps_up_entries = 10'000; // it may lag so much, because it gets them before it leads

/// witness_rule and leader_gathering have the reasons.
bool follows_first_group(const succession::seams& s) {
  return s.group != wire::first_group && (!s.admin.in_force().witnesses().empty() || s.board.is_gathering());
}

} // namespace

void succession::maintain(std::uint64_t ticks) {
  now_ = ticks;
  if (const std::uint64_t n = seams_.wal.stats().times_full; std::exchange(times_full_, n) != n)
    held_down_until_ = now_ + hold_down_ticks;
  priorities_.follow(seams_.admin.in_force().records); // a follower warns of a missing time zone before it leads
  backoff_.keep_only(seams_.admin.in_force().records);
  std::erase_if(full_, [this](node_id id) { return !seams_.admin.in_force().records.contains(id); });
  backoff_.look(seams_.core.soft().leader, now_);
  if (follows_first_group(seams_) && seams_.board.first_leader() == seams_.self && why_not().empty()) {
    // A group that comes back with group 1 is no failed transfer, and must follow the next leader without a pause.
    backoff_ = {};
    asked_at_ = handed_over_at_ = 0;
  }
  if (!leads() || why_not().empty()) rounds_ = 0;
  if (!leads()) {
    candidate_ = {};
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

std::vector<node_id> succession::worse_leaders() const {
  if (!why_not().empty()) return {seams_.self};
  if (!seams_.log.is_slow()) return {};
  return {full_.begin(), full_.end()};
}

void succession::seek_room() {
  candidate_ = {};
  if (now_ - asked_at_ < query_ticks) return;
  asked_at_ = now_;
  ++rounds_;
  for (const auto& [id, p] : seams_.peers) ask(id);
}

void succession::seek_preferred() {
  const choice best = choose();
  if (best.id != candidate_.id || best.after_ticks != candidate_.after_ticks) candidate_since_ = now_;
  candidate_ = best;
  const std::uint64_t ask_from = candidate_since_ + best.after_ticks;
  if (!best.id || now_ < ask_from || now_ - asked_at_ < query_ticks) return;
  if (now_ - ask_from >= answer_ticks) return backoff_.pass_over(best.id, now_);
  asked_at_ = now_;
  ask(best.id);
}

succession::choice succession::choose() const {
  if (follows_first_group(seams_)) {
    const node_id first = seams_.board.first_leader();
    return may_lead(first) ? choice{first, "it leads group 1", 0} : choice();
  }
  // Only busy groups leave a slow disk by themselves, and they cannot come back. So group 1 follows them.
  if (const node_id other = leader_of_strays(); other && seams_.log.is_slow())
    return {other, "it leads another group, and this member's disk is slow", 0};
  if (const node_id best = preferred()) return {best, "its priority is higher", well_ticks};
  return {equal_with_fewer_groups(), "it leads fewer groups", well_ticks};
}

node_id succession::leader_of_strays() const {
  if (seams_.group != wire::first_group || !leads() || seams_.admin.in_force().witnesses().empty()) return {};
  for (const auto& [group, its] : seams_.board.groups())
    if (group != wire::first_group && may_lead(its.leader)) return its.leader;
  return {};
}

/// Whether the node is another voter with data that keeps up, and no back-off excludes it.
bool succession::may_lead(node_id id) const {
  const roster& members = seams_.admin.in_force();
  const auto record = members.records.find(id);
  return record != members.records.end() && !record->second.witness && raft::is_voter(members.members, id) &&
         keeps_up(id) && backoff_.allows(id, now_);
}

/// A member with a slow disk would give the leadership back, unless this node's disk is slow too.
bool succession::is_fit(const client::status_row& its) const {
  return its.corrupt.empty() && its.accepting && (its.error.empty() || (seams_.log.is_slow() && !has_stray_groups()));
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
    if (!may_lead(p.id)) continue;
    const std::uint8_t its = priorities_.of(p.id, time);
    if (its < highest || (its == highest && !best)) continue;
    if (its == highest && p.id != candidate_.id && (best == candidate_.id || p.match <= longest)) continue;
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
    if (may_lead(id) && priorities_.of(id, time) == priorities_.of(seams_.self, time)) willing.push_back(id);
  return less_burdened(seams_.board.groups(), seams_.group, seams_.self, willing);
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
  seams_.transport.send(id, wire::status_query{.id = fitness_query(), .group = seams_.group});
}

bool succession::answered(std::uint64_t query, node_id member, const client::status_row& its) {
  full_.erase(member);
  if (!its.accepting) full_.insert(member);
  if (query != fitness_query()) return false;
  if (!leads() || !keeps_up(member)) return true;
  if (const std::string why = why_not(); !why.empty()) {
    // Members with fast disks answer first. A corrupt leader refuses even deletes, so a full member is better.
    const bool has_room = its.accepting && (its.error.empty() || rounds_ > 1); // fit members get the first round
    const bool is_better = !seams_.corrupt.empty() || (has_room && backoff_.allows_urgent(member, now_));
    if (is_better && its.corrupt.empty()) hand_over_to(member, why);
  } else if (member == candidate_.id && now_ - candidate_since_ >= candidate_.after_ticks && may_lead(member)) {
    if (is_fit(its))
      hand_over_to(member, candidate_.why);
    else
      backoff_.pass_over(member, now_);
  }
  return true;
}

void succession::hand_over_to(node_id to, const std::string& why) {
  if (handed_over_at_ != 0 && now_ - handed_over_at_ < hand_over_ticks) return; // one at a time
  if (!seams_.core.transfer_leadership(to)) return;
  handed_over_at_ = now_;
  if (!planted(bug::hand_to_slow_disk)) backoff_.tried(to, now_);
  seams_.observer.handing_over(to, why);
  seams_.wake.set();
}

} // namespace quorumd::node
