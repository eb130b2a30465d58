#include "daemon/node/raft/raft_cluster.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/planted.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace quorumd::node {
namespace {
// These keep a status with all groups within its bound.
constexpr std::size_t posted_marks = 10;
constexpr std::size_t corruption_text_max = 512;
constexpr std::uint64_t goodbye_timeouts = 2; // election timeouts for a removed member to learn of its removal
} // namespace

raft_cluster::raft_cluster(const raft_context& c, seams s, const std::vector<entry>& logged)
    : context_(c)
    , seams_(s)
    , incarnations_({.self = c.options.self,
                     .core = c.core,
                     .state = c.state,
                     .peers = c.peers,
                     .log = c.log,
                     .observer = c.observer})
    , admin_({.loop = c.loop,
              .self = c.options.self,
              .core = c.core,
              .state = c.state,
              .peers = c.peers,
              .id_of = c.options.id_of,
              .wake = c.wake,
              .incarnations = incarnations_,
              .bytes_after = [&wal = c.outside.wal,
                              group = c.options.raft.group](log_index i) { return wal.logged_since(group, i); },
              .board = &c.outside.board,
              .is_further = c.is_further(),
              .groups_wanted = [&machine = c.machine] { return machine.groups_wanted(); },
              .streams = &c.outside.transport})
    , tracker_(goodbye_timeouts * c.options.raft.election_ticks, {c.core, c.state, admin_, c.observer})
    , succession_({.clock = c.loop.timers().the_clock(),
                   .group = c.options.raft.group,
                   .self = c.options.raft.self,
                   .core = c.core,
                   .admin = admin_,
                   .peers = c.peers,
                   .wal = c.outside.wal,
                   .transport = c.outside.transport,
                   .observer = c.observer,
                   .wake = c.wake,
                   .corrupt = c.admitted.corrupt(),
                   .board = c.outside.board,
                   .log = s.log})
    , status_(
          {.self = c.options.self.id, .group = c.options.raft.group, .transport = c.outside.transport, .source = *this})
    , consistency_(c.options.consistency,
                   {.name = c.options.self.name, .status = status_, .judged = [this](const std::string& why) {
                      if (context_.health.judge(why)) seams_.snapshots.state_lost(why);
                    }}) {
  admin_.begin(logged, c.options.introduced);
}

void raft_cluster::follow_members() {
  std::vector<node_id> others;
  for (const auto& [id, record] : admin_.in_force().records)
    if (id != context_.options.raft.self) others.push_back(id);
  context_.stages.follow(others);
  seams_.timing.members_changed();
  tracker_.follow(context_.clock.ticks());
  supervisor_->members_changed();
}

void raft_cluster::maintain() {
  const coro::time_point now = context_.loop.now();
  status_.expire(now);
  admin_.maintain(now);
  if (succession_.has_stray_groups()) seams_.log.time_write({}); // an idle group does not notice a slow disk
  if (tracker_.forget_removed(context_.clock.ticks())) supervisor_->members_changed();
  supervisor_->maintain();
  if (!context_.admitted.is_closed()) {
    succession_.maintain(context_.clock.ticks());
    if (!context_.options.raft.witness) consistency_.maintain(context_.loop.now());
  }
  std::vector<node_id> unfit = succession_.worse_leaders();
  for (const node_id id : consistency_.corrupt_ids()) unfit.push_back(id);
  context_.core.set_unfit(std::move(unfit));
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
  standing_.applied = context_.machine.queues().applied();
  standing_.ready = is_ready;
  standing_.corrupt = context_.admitted.corrupt().substr(0, corruption_text_max);
  standing_.marks = marks();
  if (standing_.marks.size() > posted_marks)
    standing_.marks.erase(standing_.marks.begin(), standing_.marks.end() - posted_marks);
  context_.outside.board.post(context_.options.raft.group, standing_);
}

void raft_cluster::end() {
  status_.end();
  admin_.end();
  supervisor_->end();
}

// --- other members ---

void raft_cluster::take(node_id from, const wire::status_query& m) {
  if (supervisor_->take(from, m)) return;
  if (m.id != succession_.fitness_query() || !context_.outside.wal.accepting_puts() || context_.options.raft.witness)
    return status_.asked_by(from, m);
  seams_.log.time_write([this, from, id = m.id] {
    client::status_row row = own_status();
    if (seams_.log.is_slow() && !planted(bug::hand_to_slow_disk)) row.error = "its disk is slow";
    // Groups must be able to follow the leader of group 1.
    if (succession_.was_full_lately() && context_.outside.board.first_leader() != context_.options.raft.self)
      row.error = "its disk was full a moment ago";
    context_.outside.transport.send(from, wire::status_answer{.id = id, .row = client::encode_status(row)});
  });
}

void raft_cluster::take(node_id from, const wire::status_answer& m) {
  wire::decoded<client::status_row> row = client::decode_status(m.row);
  if (row.has_value()) supervisor_->take(from, *row);
  if (row.has_value() && succession_.answered(m.id, from, *row)) return;
  status_.answered(context_.loop.now(), from, m.id, std::move(row));
}

// --- clients ---

std::vector<client::state_mark> raft_cluster::marks() const {
  const apply_queues& all = context_.machine.queues();
  return all.is_shared() ? all.marks() : context_.state.marks();
}

client::status_row raft_cluster::own_status() const {
  client::status_row row = context_.health.row();
  const raft::soft_state soft = context_.core.soft();
  row.marks = marks();
  row.sole_copy = has_sole_copy();
  row.role = soft.role;
  row.leader = soft.leader;
  row.term = soft.term;
  row.commit = context_.core.commit();
  row.timing = seams_.timing.report();
  for (const auto& [id, a] : context_.outside.transport.absent()) {
    if (a.why == wire::absence::cause::split) row.split = a.reason;
    if (raft::is_voter(context_.core.members(), id) && !context_.outside.transport.connected(id))
      row.unreached.push_back(id);
  }
  if (planted(bug::count_cut_voters)) row.unreached.clear();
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
