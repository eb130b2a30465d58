#include "daemon/node/raft/raft_cluster.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {
// These keep a status with all groups within its bound.
constexpr std::size_t posted_marks = 10;
constexpr std::size_t corruption_text_max = 512;
/// The comparison of states usually measures the clocks more often.
constexpr auto compare_clocks_every = std::chrono::seconds(60);
} // namespace

raft_cluster::raft_cluster(const turn_context& turn, const raft_ordering_options& options,
                           const raft_resources& outside, raft::core& core, const raft::soft_state& soft,
                           peer_map& peers, state_machine& machine, replica_health& health, timing_service& timing,
                           snapshot_service& snapshots, const std::vector<entry>& logged)
    : turn_(turn)
    , core_(core)
    , soft_(soft)
    , peers_(peers)
    , transport_(outside.transport)
    , board_(outside.board)
    , reports_(outside.reports)
    , stores_(machine.queues())
    , state_(machine.state_to_change())
    , health_(health)
    , timing_(timing)
    , snapshots_(snapshots)
    , incarnations_(turn.observer, options.self, core, peers, machine.state_to_change())
    , tracker_(turn, options.self, options.introduced, core, peers, machine.state_to_change(), logged)
    , lagging_(turn, core, soft, peers, outside.transport, machine.queues(), machine.state_to_change())
    , status_({.self = core.self(), .group = core.group(), .transport = outside.transport, .source = *this})
    , consistency_(options.self, options.consistency.every, health, status_, snapshots)
    , commits_(core.commit()) {}

void raft_cluster::follow_members() {
  std::vector<node_id> others;
  for (const auto& [id, record] : tracker_.in_force().records)
    if (id != core_.self()) others.push_back(id);
  turn_.stages.follow(others);
  timing_.members_changed();
  tracker_.follow(turn_.clock.ticks());
  supervisor_->members_changed();
}

/// The ages of copies need the cluster's time. It is uncertain after a start, and after this member's clock was set.
bool raft_cluster::are_clocks_due(coro::time_point now) const {
  const coro::duration waited = now - status_.asked_at();
  if (waited >= compare_clocks_every) return true;
  if (waited < std::chrono::seconds(2)) return false;
  if (soft_.leads() && status_.is_time_disputed()) return true; // its writes have no times meanwhile
  const kv::copies* const copies = state_.store().copies();
  if (copies == nullptr || copies->all().empty()) return false;
  const calendar_bounds time = calendar(turn_.loop.calendar_ms());
  return time.latest_ms - time.earliest_ms > 1000;
}

void raft_cluster::learn_time() {
  if (turn_.admitted.is_closed()) return;
  status_.learn_time(turn_.loop.calendar_ms(), turn_.loop.now());
}

void raft_cluster::maintain() {
  const coro::time_point now = turn_.loop.now();
  commits_.record(core_.commit(), now);
  status_.expire(now);
  if (tracker_.forget_removed(turn_.clock.ticks())) supervisor_->members_changed();
  supervisor_->maintain();
  if (!turn_.admitted.is_closed() && !core_.settings().witness) consistency_.maintain(now);
  const bool needs_time = core_.group() == wire::first_group || soft_.leads(); // for its time stamps
  if (needs_time && !turn_.admitted.is_closed() && soft_.leader) {
    if (std::exchange(has_new_stream_, false)) learn_time();
    if (are_clocks_due(now)) status_.collect(now, [](const std::vector<client::status_row>&) {});
  }
  if (soft_.serving) incarnations_.maintain(turn_.clock.ticks());
}

void raft_cluster::post_standing(bool is_ready) {
  if (const roster& applied = state_.members().roster(); !applied.members.joint()) {
    standing_.follows = applied.groups.follows;
    standing_.voters = applied.members.voters;
  }
  standing_.sole_copy = has_sole_copy();
  standing_.leader = soft_.leader;
  standing_.term = soft_.term;
  standing_.commit = core_.commit();
  standing_.earlier_commit = commits_.earlier();
  standing_.applied = stores_.applied();
  standing_.ready = is_ready;
  standing_.corrupt = turn_.admitted.corrupt().substr(0, corruption_text_max);
  standing_.marks = stores_.marks();
  if (standing_.marks.size() > posted_marks)
    standing_.marks.erase(standing_.marks.begin(), standing_.marks.end() - posted_marks);
  board_.post(core_.group(), standing_);
}

void raft_cluster::end() {
  status_.end();
  supervisor_->end();
}

// --- other members ---

void raft_cluster::take(node_id from, const wire::status_query& m) {
  if (!lagging_.take(from, m) && !supervisor_->take(from, m)) status_.asked_by(from, m);
}

void raft_cluster::take(node_id from, const wire::status_answer& m) {
  wire::decoded<client::status_row> row = client::decode_status(m.row);
  if (row.has_value() && supervisor_->take(from, m.id, *row)) return;
  status_.answered(turn_.loop.now(), from, m.id, std::move(row));
}

// --- clients ---

client::members_reply raft_cluster::members() const {
  client::members_reply all = tracker_.listed(tracker_.newest());
  supervisor_->describe(all);
  return all;
}

client::status_row raft_cluster::own_status() const {
  client::status_row row = health_.row();
  const raft::soft_state soft = core_.soft();
  row.sole_copy = has_sole_copy();
  row.role = soft.role;
  row.leader = soft.leader;
  row.term = soft.term;
  row.commit = core_.commit();
  row.earlier_commit = commits_.earlier();
  row.clock_skew_ms = status_.own_skew_ms(row.calendar_ms, turn_.loop.now());
  row.timing = timing_.report();
  for (const auto& [id, a] : transport_.absent()) {
    if (a.why == wire::absence::cause::split) row.split = a.reason;
    if (raft::is_voter(core_.members(), id) && !transport_.connected(id)) row.unreached.push_back(id);
  }
  supervisor_->describe(row);
  return row;
}

/// Only a witness lets a leader commit without a second copy.
bool raft_cluster::has_sole_copy() const {
  if (witnesses().empty() || !core_.soft().serving) return false;
  return std::ranges::none_of(core_.progress(), [this](const raft::peer_progress& p) {
    return p.match >= core_.commit() && raft::is_voter(core_.members(), p.id) &&
           std::ranges::count(witnesses(), p.id) == 0;
  });
}

void raft_cluster::collect_status(status_receiver done) {
  status_.collect(turn_.loop.now(), [this, done = std::move(done)](std::vector<client::status_row> rows) {
    for (client::status_row& r : rows)
      if (!r.error.empty()) supervisor_->describe(r);
    done(rows);
  });
}

std::string_view raft_cluster::leader_address() const {
  const auto found = peers_.find(soft_.leader);
  return found == peers_.end() ? std::string_view() : found->second.client_address;
}

} // namespace quorumd::node
