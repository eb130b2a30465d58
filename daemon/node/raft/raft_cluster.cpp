#include "daemon/node/raft/raft_cluster.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace quorumd::node {
namespace {
// These keep a status with all groups within its bound.
constexpr std::size_t posted_marks = 10;
constexpr std::size_t corruption_text_max = 512;
/// The comparison of states usually measures the clocks more often.
constexpr auto compare_clocks_every = std::chrono::seconds(60);
} // namespace

raft_cluster::raft_cluster(const raft_context& c, timing_service& timing, snapshot_service& snapshots,
                           const std::vector<entry>& logged)
    : context_(c)
    , timing_(timing)
    , snapshots_(snapshots)
    , incarnations_(c)
    , tracker_(c, logged)
    , lagging_(c)
    , status_({.self = c.self(), .group = c.group(), .transport = c.outside.transport, .source = *this})
    , consistency_(c, status_, snapshots)
    , commits_(c.core.commit()) {}

void raft_cluster::follow_members() {
  std::vector<node_id> others;
  for (const auto& [id, record] : tracker_.in_force().records)
    if (id != context_.options.raft.self) others.push_back(id);
  context_.stages.follow(others);
  timing_.members_changed();
  tracker_.follow(context_.clock.ticks());
  supervisor_->members_changed();
}

/// The ages of copies need the cluster's time. It is uncertain after a start, and after this member's clock was set.
bool raft_cluster::are_clocks_due(coro::time_point now) const {
  const coro::duration waited = now - status_.asked_at();
  if (waited >= compare_clocks_every) return true;
  if (waited < std::chrono::seconds(2)) return false;
  if (context_.leads() && status_.is_time_disputed()) return true; // its writes have no times meanwhile
  const kv::copies* const copies = context_.state.store().copies();
  if (copies == nullptr || copies->all().empty()) return false;
  const calendar_bounds time = calendar(context_.loop.timers().the_clock().calendar_ms());
  return time.latest_ms - time.earliest_ms > 1000;
}

void raft_cluster::learn_time() {
  if (context_.admitted.is_closed()) return;
  status_.learn_time(context_.loop.timers().the_clock().calendar_ms(), context_.loop.now());
}

void raft_cluster::maintain() {
  const coro::time_point now = context_.loop.now();
  commits_.record(context_.core.commit(), now);
  status_.expire(now);
  if (tracker_.forget_removed(context_.clock.ticks())) supervisor_->members_changed();
  supervisor_->maintain();
  if (!context_.admitted.is_closed() && !context_.options.raft.witness) consistency_.maintain(now);
  const bool needs_time = context_.group() == wire::first_group || context_.leads(); // for its time stamps
  if (needs_time && !context_.admitted.is_closed() && context_.soft.leader) {
    if (std::exchange(has_new_stream_, false)) learn_time();
    if (are_clocks_due(now)) status_.collect(now, [](const std::vector<client::status_row>&) {});
  }
  if (context_.soft.serving) incarnations_.maintain(context_.clock.ticks());
}

void raft_cluster::post_standing(bool is_ready) {
  if (const roster& applied = context_.state.members().roster(); !applied.members.joint()) {
    standing_.follows = applied.groups.follows;
    standing_.voters = applied.members.voters;
  }
  standing_.sole_copy = has_sole_copy();
  standing_.leader = context_.soft.leader;
  standing_.term = context_.soft.term;
  standing_.commit = context_.core.commit();
  standing_.earlier_commit = commits_.earlier();
  standing_.applied = context_.machine.queues().applied();
  standing_.ready = is_ready;
  standing_.corrupt = context_.admitted.corrupt().substr(0, corruption_text_max);
  standing_.marks = context_.machine.queues().marks();
  if (standing_.marks.size() > posted_marks)
    standing_.marks.erase(standing_.marks.begin(), standing_.marks.end() - posted_marks);
  context_.outside.board.post(context_.options.raft.group, standing_);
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
  status_.answered(context_.loop.now(), from, m.id, std::move(row));
}

// --- clients ---

client::members_reply raft_cluster::members() const {
  client::members_reply all = tracker_.listed(tracker_.newest());
  supervisor_->describe(all);
  return all;
}

client::status_row raft_cluster::own_status() const {
  client::status_row row = context_.health.row();
  const raft::soft_state soft = context_.core.soft();
  row.sole_copy = has_sole_copy();
  row.role = soft.role;
  row.leader = soft.leader;
  row.term = soft.term;
  row.commit = context_.core.commit();
  row.earlier_commit = commits_.earlier();
  row.clock_skew_ms = status_.own_skew_ms(row.calendar_ms, context_.loop.now());
  row.timing = timing_.report();
  for (const auto& [id, a] : context_.outside.transport.absent()) {
    if (a.why == wire::absence::cause::split) row.split = a.reason;
    if (raft::is_voter(context_.core.members(), id) && !context_.outside.transport.connected(id))
      row.unreached.push_back(id);
  }
  supervisor_->describe(row);
  return row;
}

/// Only a witness lets a leader commit without a second copy.
bool raft_cluster::has_sole_copy() const {
  if (witnesses().empty() || !context_.core.soft().serving) return false;
  return std::ranges::none_of(context_.core.progress(), [this](const raft::peer_progress& p) {
    return p.match >= context_.core.commit() && raft::is_voter(context_.core.members(), p.id) &&
           std::ranges::count(witnesses(), p.id) == 0;
  });
}

void raft_cluster::collect_status(status_receiver done) {
  status_.collect(context_.loop.now(), [this, done = std::move(done)](std::vector<client::status_row> rows) {
    for (client::status_row& r : rows)
      if (!r.error.empty()) supervisor_->describe(r);
    done(rows);
  });
}

std::string_view raft_cluster::leader_address() const {
  const auto found = context_.peers.find(context_.soft.leader);
  return found == context_.peers.end() ? std::string_view() : found->second.client_address;
}

} // namespace quorumd::node
