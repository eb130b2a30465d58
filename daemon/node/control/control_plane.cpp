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

control_plane::control_plane(group& first, raft_ordering& its_raft, group_set& groups, peer_registry& streams)
    : context_(its_raft.context())
    , cluster_(its_raft.members())
    , tenants_(first.tenants())
    , log_(its_raft.log())
    , groups_(groups)
    , streams_(streams)
    , routes_(context_.options.routes.get())
    , admin_(context_, cluster_.tracker(), cluster_.incarnations())
    , placement_(its_raft)
    , guard_(context_, streams, cluster_.tracker().goodbye_ticks())
    , relay_(first.group_number(), context_.outside.transport, context_.first_id())
    , gathering_(context_.loop, context_.outside.board, context_.peers, context_.outside.transport)
    , requests_(context_, admin_, relay_, gathering_, first.the_keyspace())
    , router_(first.keyspaces(), groups)
    , memory_({context_.options.self.id, context_.machine.queues().memory(), context_.outside.transport, cluster_})
    , probe_(first) {
  report_joining();
}

// --- a turn ---

void control_plane::end_input() {
  if (group_count() <= 1) return;
  context_.core.align_heartbeats(context_.clock.align());
  context_.outside.board.post_first_leader(context_.core.soft().leader);
}

void control_plane::maintain() {
  admin_.maintain(context_.loop.now(), tenants_.listed().groups());
  router_.maintain();
  gathering_.maintain();
  relay_.expire(context_.loop.now());
  const bool has_just_learned = guard_.maintain(context_.clock.ticks());
  context_.admitted.set_removed(guard_.is_removed() ? guard_.removal() : std::string());
  if (has_just_learned) context_.queues.refuse(request_errc::not_leader, guard_.removal());
  maintain_routes();
  report_lag();
  report_joining();
  if (group_count() > 1) {
    cluster_.post_standing(context_.machine.ready().holds());
    look_at_learners();
  }
  const bool has_backlog = context_.outside.wal.stats().backlog >= std::chrono::seconds(client::serious_backlog_s);
  if (has_backlog && !context_.admitted.is_closed()) log_.time_write(); // an idle log would not notice its recovery
  memory_.maintain(context_.loop.now(), cluster_.tracker().in_force());
  placement_.maintain();
}

void control_plane::maintain_routes() {
  if (routes_ == nullptr) return;
  routes_->follow(context_.options.self.id, cluster_.tracker().newest(), context_.state.members(), context_.peers);
}

/// Only tenants with certificates depend on it, so other clusters make no such reads.
void control_plane::report_lag() {
  const coro::time_point now = context_.loop.now();
  const bool matters = routes_ != nullptr && routes_->now()->own.asks_certificates && groups_.changes() != 0;
  if (!matters || !context_.machine.ready().holds() || probe_.look(now)) current_at_ = now;
  context_.outside.board.post_first_lags(now - lag_grace > current_at_);
}

/// Only a learner knows how far it is in the further groups.
void control_plane::look_at_learners() {
  if (!context_.soft.serving || cluster_.tracker().in_force().members.learners.empty())
    return admin_.set_ready_in_groups({});
  if (cluster_.status().asked() || context_.admitted.is_closed() || context_.loop.now() < next_look_) return;
  next_look_ = context_.loop.now() + learner_look_interval;
  cluster_.status().collect(context_.loop.now(), [this](const std::vector<client::status_row>& rows) {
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
  const roster& applied = context_.state.members().roster();
  if (applied.groups.count <= 1 || applied.index == posted_members_ || !context_.machine.ready().holds()) return;
  context_.outside.board.post(applied);
  if (!std::exchange(posted_members_, applied.index)) groups_.start_further();
}

std::uint32_t control_plane::idle_ticks() const {
  return relay_.asked() || gathering_.asked() ? context_.clock.until_next(turn_clock::maintenance_ticks) : UINT32_MAX;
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
  streams_.admit(context_.state.members(), cluster_.tracker().reachable());
  guard_.check();
}

void control_plane::stream_changed(const peer_event& e) {
  if (e.what == peer_event::kind::down) return relay_.broken(e.from);
  if (e.what == peer_event::kind::removed) return guard_.told_removed(e.members_index);
  guard_.check();
  memory_.stream_began(e.from);
  // A member's routes change only with a restart, so one question for each stream is enough.
  if (routes_ != nullptr)
    context_.outside.transport.send(e.from, wire::status_query{.id = routes_query, .group = wire::first_group});
}

bool control_plane::take(node_id from, const wire::status_query& m) {
  if (m.id != leader_gathering::announcement) return placement_.asked_by(from, m);
  gathering_.begin();
  return true;
}

bool control_plane::take(node_id from, std::uint64_t query, const client::status_row& its) {
  if (routes_ != nullptr) routes_->learn(from, {.routes = its.routes, .data = context_.peers[from].incarnation});
  maintain_routes();
  memory_.heard(context_.loop.now(), from, its);
  return placement_.answered(query, from, its);
}

// --- health ---

void control_plane::report_joining() {
  const wire::local_identity& self = context_.options.self;
  const bool awaits = awaits_vote(self.id, cluster_.tracker().newest(), context_.state.members().roster(),
                                  group_count() > 1 ? context_.outside.board.groups() : group_board::standings());
  if (std::exchange(is_joining_, awaits) == awaits) return;
  context_.machine.conditions().post("vote", awaits ? std::vector{joining_member(self.name)}
                                                    : std::vector<health::condition>());
}

void control_plane::describe(client::status_row& row) const {
  const auto known = routes_ != nullptr ? routes_->now() : nullptr;
  if (row.id != context_.options.self.id) { // the routes of a silent member stay in force
    if (const client::member_routes* const its = known ? known->of(row.id) : nullptr) row.routes = *its;
    return;
  }
  group_board::standings all = context_.outside.board.groups();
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
