#include "daemon/node/control/leaders/leader_placement.hpp"

#include "consensus/raft/quorum.hpp"
#include "daemon/node/control/members/group_members.hpp"

#include <utility>

namespace quorumd::node {
namespace {

constexpr std::uint64_t query_ticks = 50;
constexpr std::uint64_t hand_over_ticks = 100;     // until the next try
constexpr std::uint64_t well_ticks = 500;          // a preferred member has to keep up for so long before it leads
constexpr std::uint64_t answer_ticks = 300;        // then a silent candidate is passed over
constexpr std::uint64_t hold_down_ticks = 1000;    // after the volume has filled up
constexpr std::uint64_t keeps_up_entries = 10'000; // it may lag so much, because it gets them before it leads

} // namespace

/// witness_rule and leader_gathering have the reasons.
bool leader_placement::follows_first_group() const {
  return core_.group() != wire::first_group &&
         (!cluster_.tracker().in_force().witnesses().empty() || board_.is_gathering());
}

void leader_placement::maintain() {
  if (has_stray_groups()) log_.time_write(); // an idle group does not notice a slow disk
  if (!turn_.admitted.is_closed()) seek_successor();
  std::vector<node_id> unfit = worse_leaders();
  for (const auto& [id, why] : cluster_.corrupt_replicas()) unfit.push_back(id);
  core_.set_unfit(std::move(unfit));
}

void leader_placement::seek_successor() {
  now_ = turn_.clock.ticks();
  if (const std::uint64_t n = wal_.stats().times_full; std::exchange(times_full_, n) != n)
    held_down_until_ = now_ + hold_down_ticks;
  priorities_.follow(cluster_.tracker().in_force().records); // a follower warns of a missing time zone before it leads
  backoff_.keep_only(cluster_.tracker().in_force().records);
  std::erase_if(full_, [this](node_id id) { return !cluster_.tracker().in_force().records.contains(id); });
  backoff_.look(core_.soft().leader, now_);
  if (follows_first_group() && board_.first_leader() == core_.self() && !should_not_lead()) {
    // A group that comes back with group 1 is no failed transfer, and must follow the next leader without a pause.
    backoff_ = {};
    asked_at_ = handed_over_at_ = 0;
  }
  if (!leads() || !should_not_lead()) rounds_ = 0;
  if (!leads()) {
    candidate_ = {};
    return;
  }
  if (!should_not_lead())
    seek_preferred();
  else
    seek_room();
}

bool leader_placement::should_not_lead() const {
  return !turn_.admitted.corrupt().empty() || !wal_.accepting_puts();
}

std::vector<node_id> leader_placement::worse_leaders() const {
  if (should_not_lead()) return {core_.self()};
  if (!log_.is_slow()) return {};
  return {full_.begin(), full_.end()};
}

void leader_placement::seek_room() {
  candidate_ = {};
  if (now_ - asked_at_ < query_ticks) return;
  asked_at_ = now_;
  ++rounds_;
  for (const auto& [id, p] : peers_) ask(id);
}

void leader_placement::seek_preferred() {
  const choice best = choose();
  if (best.id != candidate_.id || best.after_ticks != candidate_.after_ticks) candidate_since_ = now_;
  candidate_ = best;
  const std::uint64_t ask_from = candidate_since_ + best.after_ticks;
  if (!best.id || now_ < ask_from || now_ - asked_at_ < query_ticks) return;
  if (now_ - ask_from >= answer_ticks) return backoff_.pass_over(best.id, now_);
  asked_at_ = now_;
  ask(best.id);
}

leader_placement::choice leader_placement::choose() const {
  if (follows_first_group()) {
    const node_id first = board_.first_leader();
    return may_lead(first) ? choice{first, "it leads group 1", 0} : choice();
  }
  // Only busy groups leave a slow disk by themselves, and they cannot come back. So group 1 follows them.
  if (const node_id other = leader_of_strays(); other && log_.is_slow())
    return {other, "it leads another group, and this member's disk is slow", 0};
  if (const node_id best = preferred()) return {best, "its priority is higher", well_ticks};
  return {equal_with_fewer_groups(), "it leads fewer groups", well_ticks};
}

node_id leader_placement::leader_of_strays() const {
  if (core_.group() != wire::first_group || !leads() || cluster_.tracker().in_force().witnesses().empty()) return {};
  for (const auto& [group, its] : board_.groups())
    if (group != wire::first_group && may_lead(its.leader)) return its.leader;
  return {};
}

/// Whether the node is another voter with data that keeps up, and no back-off excludes it.
bool leader_placement::may_lead(node_id id) const {
  const roster& members = cluster_.tracker().in_force();
  const auto record = members.records.find(id);
  return record != members.records.end() && !record->second.witness && raft::is_voter(members.members, id) &&
         keeps_up(id) && backoff_.allows(id, now_);
}

/// A member with a slow disk would give the leadership back, unless this node's disk is slow too.
bool leader_placement::is_fit(const client::status_row& its) const {
  return its.corrupt.empty() && its.accepting && (its.error.empty() || (log_.is_slow() && !has_stray_groups()));
}

/// The voter with the highest priority, above this node's, that keeps up. Between equals, the current candidate
/// stays, because under load the longest log changes all the time. Otherwise the longest log decides.
node_id leader_placement::preferred() const {
  const roster& members = cluster_.tracker().in_force();
  if (members.members.joint()) return {};
  const std::chrono::milliseconds time(turn_.loop.calendar_ms());
  std::uint8_t highest = priorities_.of(core_.self(), time);
  log_index longest;
  node_id best;
  for (const raft::peer_progress& p : core_.progress()) {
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

node_id leader_placement::equal_with_fewer_groups() const {
  if (core_.group() == wire::first_group) return {};
  const roster& members = cluster_.tracker().in_force();
  const std::chrono::milliseconds time(turn_.loop.calendar_ms());
  std::vector<node_id> willing;
  for (const auto& [id, record] : members.records)
    if (may_lead(id) && priorities_.of(id, time) == priorities_.of(core_.self(), time)) willing.push_back(id);
  return less_burdened(board_.groups(), core_.group(), core_.self(), willing);
}

bool leader_placement::keeps_up(node_id id) const {
  if (lags(peers_, id)) return false;
  for (const raft::peer_progress& p : core_.progress())
    if (p.id == id)
      return p.recently_active && p.state == raft::peer_progress::state::replicate &&
             p.match + keeps_up_entries >= core_.last_index();
  return false;
}

void leader_placement::ask(node_id id) {
  const auto p = peers_.find(id);
  if (p == peers_.end() || !p->second.up || p->second.refused) return;
  transport_.send(id, wire::status_query{.id = fitness_query(), .group = core_.group()});
}

bool leader_placement::asked_by(node_id leader, const wire::status_query& m) {
  if (m.id != fitness_query() || !wal_.accepting_puts() || core_.settings().witness) return false;
  asker_ = leader;
  timed_when_asked_ = log_.writes_timed();
  log_.time_write();
  return true;
}

void leader_placement::answer_leader() {
  client::status_row row = cluster_.own_row();
  if (log_.is_slow()) row.error = "its disk is slow";
  if (cluster_.lagging().lags()) row.error = "it is still applying its log"; // for leaders that ignore the notices
  // A volume that was full a moment ago may be full again soon. But groups must be able to follow group 1.
  if (now_ < held_down_until_ && board_.first_leader() != core_.self()) row.error = "its disk was full a moment ago";
  transport_.send(std::exchange(asker_, {}),
                  wire::status_answer{.id = fitness_query(), .row = client::encode_status(row)});
}

bool leader_placement::answered(std::uint64_t query, node_id member, const client::status_row& its) {
  full_.erase(member);
  if (!its.accepting) full_.insert(member);
  if (query != fitness_query()) return false;
  if (!leads() || !keeps_up(member)) return true;
  if (should_not_lead()) {
    // Members with fast disks answer first. A corrupt leader refuses even deletes, so a full member is better.
    const bool has_room = its.accepting && (its.error.empty() || rounds_ > 1); // fit members get the first round
    const std::string& corrupt = turn_.admitted.corrupt();
    const bool is_better = !corrupt.empty() || (has_room && backoff_.allows_urgent(member, now_));
    if (is_better && its.corrupt.empty()) hand_over_to(member, corrupt.empty() ? wal_.space().message : corrupt);
  } else if (member == candidate_.id && now_ - candidate_since_ >= candidate_.after_ticks && may_lead(member)) {
    if (is_fit(its))
      hand_over_to(member, candidate_.why);
    else
      backoff_.pass_over(member, now_);
  }
  return true;
}

void leader_placement::hand_over_to(node_id to, const std::string& why) {
  if (handed_over_at_ != 0 && now_ - handed_over_at_ < hand_over_ticks) return; // one at a time
  if (!core_.transfer_leadership(to)) return;
  handed_over_at_ = now_;
  backoff_.tried(to, now_);
  turn_.observer.handing_over(to, why);
  turn_.wake.set();
}

} // namespace quorumd::node
