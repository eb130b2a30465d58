#include "daemon/node/control/control_plane.hpp"

#include "daemon/node/control/group_set.hpp"
#include "daemon/node/control/members/joining.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

constexpr auto learner_look_interval = std::chrono::milliseconds(250);
constexpr auto lag_grace = std::chrono::seconds(1);            // the probe needs a round trip to succeed
constexpr std::uint64_t routes_query = std::uint64_t{1} << 62; // no other question for a status has this id

} // namespace

control_plane::control_plane(const turn_context& turn, const raft_ordering_options& options,
                             const raft_resources& outside, state_machine& machine, group& first,
                             raft_ordering& its_raft, group_set& groups, peer_registry& streams)
    : turn_(turn)
    , identity_(options.self)
    , core_(its_raft.core())
    , soft_(its_raft.soft())
    , peers_(its_raft.peers())
    , transport_(outside.transport)
    , wal_(outside.wal)
    , board_(outside.board)
    , state_(machine.state_to_change())
    , ready_(machine.ready())
    , conditions_(machine.conditions())
    , cluster_(its_raft.members())
    , tenants_(first.tenants())
    , log_(its_raft.log())
    , groups_(groups)
    , streams_(streams)
    , routes_(options.routes.get())
    , admin_(turn, options.self, options.id_of, its_raft.core(), its_raft.peers(), outside.transport, outside.wal,
             outside.board, machine.state_to_change(), cluster_.tracker(), cluster_.incarnations())
    , placement_(turn, its_raft.core(), its_raft.peers(), outside.transport, outside.wal, outside.board,
                 its_raft.members(), its_raft.log())
    , guard_(turn, options.self, its_raft.core(), its_raft.soft(), its_raft.peers(), machine.state_to_change(),
             machine.ready(), streams, cluster_.tracker().goodbye_ticks())
    , relay_(first.group_number(), outside.transport, wire::first_id_of(its_raft.core().group(), options.self.boot))
    , gathering_(turn.loop, outside.board, its_raft.peers(), outside.transport)
    , requests_(turn.loop, its_raft.soft(), its_raft.peers(), outside.transport, outside.reports,
                machine.state_to_change(), admin_, relay_, gathering_, first.the_keyspace())
    , router_(first.keyspaces(), groups)
    , memory_({options.self.id, machine.queues().memory(), outside.transport, cluster_})
    , probe_(first) {
  report_joining();
}

// --- a turn ---

void control_plane::end_input() {
  if (group_count() <= 1) return;
  core_.align_heartbeats(turn_.clock.align());
  board_.post_first_leader(core_.soft().leader);
}

void control_plane::maintain() {
  admin_.maintain(turn_.loop.now(), tenants_.listed().groups());
  router_.maintain();
  gathering_.maintain();
  relay_.expire(turn_.loop.now());
  const bool has_just_learned = guard_.maintain(turn_.clock.ticks());
  turn_.admitted.set_removed(guard_.is_removed() ? guard_.removal() : std::string());
  if (has_just_learned) turn_.queues.refuse(request_errc::not_leader, guard_.removal());
  maintain_routes();
  report_lag();
  report_joining();
  if (group_count() > 1) {
    cluster_.post_standing(ready_.holds());
    look_at_learners();
  }
  const bool has_backlog = wal_.stats().backlog >= std::chrono::seconds(client::serious_backlog_s);
  if (has_backlog && !turn_.admitted.is_closed()) log_.time_write(); // an idle log would not notice its recovery
  memory_.maintain(turn_.loop.now(), cluster_.tracker().in_force());
  placement_.maintain();
}

void control_plane::maintain_routes() {
  if (routes_ == nullptr) return;
  routes_->follow(identity_.id, cluster_.tracker().newest(), state_.members(), peers_);
}

/// Only tenants with certificates depend on it, so other clusters make no such reads.
void control_plane::report_lag() {
  const coro::time_point now = turn_.loop.now();
  const bool matters = routes_ != nullptr && routes_->now()->own.asks_certificates && groups_.changes() != 0;
  if (!matters || !ready_.holds() || probe_.look(now)) current_at_ = now;
  board_.post_first_lags(now - lag_grace > current_at_);
}

/// Only a learner knows how far it is in the further groups.
void control_plane::look_at_learners() {
  if (!soft_.serving || cluster_.tracker().in_force().members.learners.empty()) return admin_.set_ready_in_groups({});
  if (cluster_.status().asked() || turn_.admitted.is_closed() || turn_.loop.now() < next_look_) return;
  next_look_ = turn_.loop.now() + learner_look_interval;
  cluster_.status().collect(turn_.loop.now(), [this](const std::vector<client::status_row>& rows) {
    std::vector<node_id> ready;
    for (const client::status_row& r : rows)
      if (!r.further.empty() && std::ranges::all_of(r.further, &client::group_report::ready)) ready.push_back(r.id);
    std::ranges::sort(ready);
    admin_.set_ready_in_groups(std::move(ready));
  });
}

/// The further groups start when this data directory is on record. So a wiped directory never votes in one.
void control_plane::end_output() {
  placement_.end_output();
  const roster& applied = state_.members().roster();
  if (applied.groups.count <= 1 || applied.index == posted_members_ || !ready_.holds()) return;
  board_.post(applied);
  if (!std::exchange(posted_members_, applied.index)) groups_.start_further();
}

std::uint32_t control_plane::idle_ticks() const {
  return relay_.asked() || gathering_.asked() ? turn_.clock.until_next(turn_clock::maintenance_ticks) : UINT32_MAX;
}

void control_plane::end() {
  admin_.end();
  gathering_.end();
  relay_.end();
  router_.maintain(); // the admission is closed, so this answers its requests
}

// --- other members ---

void control_plane::members_changed() {
  admin_.members_changed();
  report_joining();
  streams_.admit(state_.members(), cluster_.tracker().reachable());
  guard_.check();
}

void control_plane::stream_changed(const peer_event& e) {
  if (e.what == peer_event::kind::down) return relay_.broken(e.from);
  if (e.what == peer_event::kind::removed) return guard_.told_removed(e.members_index);
  guard_.check();
  memory_.stream_began(e.from);
  // A member's routes change only with a restart, so one question for each stream is enough.
  if (routes_ != nullptr) transport_.send(e.from, wire::status_query{.id = routes_query, .group = wire::first_group});
}

bool control_plane::take(node_id from, const wire::status_query& m) {
  if (m.id != leader_gathering::announcement) return placement_.asked_by(from, m);
  gathering_.begin();
  return true;
}

bool control_plane::take(node_id from, std::uint64_t query, const client::status_row& its) {
  if (routes_ != nullptr && its.routes) routes_->learn(from, {.routes = *its.routes, .data = peers_[from].incarnation});
  maintain_routes();
  memory_.heard(turn_.loop.now(), from, its);
  return placement_.answered(query, from, its);
}

// --- health ---

void control_plane::report_joining() {
  const wire::local_identity& self = identity_;
  const bool awaits = awaits_vote(self.id, cluster_.tracker().newest(), state_.members().roster(),
                                  group_count() > 1 ? board_.groups() : group_board::standings());
  if (std::exchange(is_joining_, awaits) == awaits) return;
  conditions_.post("vote", awaits ? std::vector{joining_member(self.name)} : std::vector<health::condition>());
}

void control_plane::describe(client::status_row& row) const {
  const auto known = routes_ != nullptr ? routes_->now() : nullptr;
  if (row.id != identity_.id) { // the routes of a silent member stay in force
    if (const client::member_routes* const its = known ? known->of(row.id) : nullptr) row.routes = *its;
    return;
  }
  group_board::standings all = board_.groups();
  for (std::size_t n = 2; n <= group_count(); ++n) {
    row.further.push_back(all[group_id(n)]);
    row.sole_copy = row.sole_copy || all[group_id(n)].sole_copy;
  }
  row.has_keyspaces = tenants_.listed().groups() != 0;
  if (routes_ == nullptr) return;
  row.routes = routes_->report();
  row.default_closure = known->closure(cluster_.tracker().newest());
}

} // namespace quorumd::node
