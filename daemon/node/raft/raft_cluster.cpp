#include "daemon/node/raft/raft_cluster.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/overloaded.hpp"
#include "consensus/types/planted.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/keyspace/accounts/operators.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto learner_look_interval = std::chrono::milliseconds(250);
constexpr auto serious_backlog = std::chrono::seconds(5); // `status` reports it from here on
// These keep a status with all groups within its bound.
constexpr std::size_t posted_marks = 10;
constexpr std::size_t corruption_text_max = 512;
constexpr std::uint64_t goodbye_timeouts = 2; // election timeouts for a removed member to learn of its removal
constexpr std::uint64_t routes_query = std::uint64_t{1} << 62; // no other question for a status has this id
} // namespace

raft_cluster::raft_cluster(const raft_context& c, seams s, const std::vector<entry>& logged)
    : context_(c)
    , seams_(std::move(s))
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
    , tracker_({.joined_at = c.options.raft.joined_at,
                .recovered = c.machine.ready().recovered(),
                .goodbye_ticks = goodbye_timeouts * c.options.raft.election_ticks,
                .is_further = c.is_further()},
               {.self = c.options.self,
                .core = c.core,
                .soft = c.soft,
                .state = c.state,
                .admin = admin_,
                .peers = c.peers,
                .observer = c.observer,
                .fatal = c.fatal,
                .refuse = c.outside.refuse,
                .changed = c.outside.members_changed})
    , relay_(c.options.raft.group, c.outside.transport, c.first_id())
    , gathering_(c.loop, c.outside.board, c.peers, c.outside.transport)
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
                   .board = &c.outside.board,
                   .has_slow_disk = [this] { return has_slow_disk(); }})
    , status_({.self = c.options.self.id,
               .group = c.options.raft.group,
               .transport = c.outside.transport,
               .members = [this]() -> const roster& { return admin_.newest(); },
               .own_row = [this] { return own_status(); }})
    , memory_({.self = c.options.self.id,
               .budget = c.machine.queues().memory(),
               .transport = c.outside.transport,
               .own_row = [this] { return own_status(); }})
    , consistency_(
          c.options.consistency,
          {.name = c.options.self.name, .status = status_, .judged = [this](const std::string& why) { judged(why); }}) {
  c.admitted.set_corrupt(c.options.corrupt);
  admin_.begin(logged, c.options.introduced);
}

void raft_cluster::follow_members() {
  std::vector<node_id> others;
  for (const auto& [id, record] : admin_.in_force().records)
    if (id != context_.options.raft.self) others.push_back(id);
  context_.stages.follow(others);
  seams_.timing.members_changed();
  tracker_.follow(context_.clock.ticks());
}

void raft_cluster::maintain_requests() {
  const coro::time_point now = context_.loop.now();
  status_.expire(now);
  admin_.maintain(now);
  if (!context_.is_further()) gathering_.maintain();
  relay_.expire(now);
  if (succession_.has_stray_groups()) seams_.log().time_write({}); // an idle group does not notice a slow disk
  const bool has_just_learned = tracker_.maintain(context_.clock.ticks());
  context_.admitted.set_removed(tracker_.is_removed() ? tracker_.removal() : std::string());
  if (has_just_learned) context_.queues.refuse(request_errc::not_leader, tracker_.removal());
}

void raft_cluster::maintain_routes() {
  if (routes() == nullptr) return;
  routes()->follow(context_.options.self.id, admin_.newest(), context_.state.members(),
                   [this](node_id id) { return context_.outside.transport.connected(id); });
}

void raft_cluster::maintain_members() {
  maintain_routes();
  if (context_.has_siblings()) post_standing();
  if (!context_.admitted.is_closed()) {
    succession_.maintain(context_.clock.ticks());
    if (!context_.options.raft.witness) consistency_.maintain(context_.loop.now());
  }
  if (context_.has_siblings() && !context_.is_further()) look_at_learners();
  if (!context_.is_further() && !context_.admitted.is_closed()) report_backlog();
  if (!context_.is_further()) memory_.maintain(context_.loop.now(), admin_.in_force());
  std::vector<node_id> unfit = succession_.worse_leaders();
  for (const node_id id : consistency_.corrupt_ids()) unfit.push_back(id);
  context_.core.set_unfit(std::move(unfit));
  if (context_.soft.serving) incarnations_.maintain(context_.clock.ticks());
}

/// Any member may lead next, and must then not count on this disk for a change of members.
void raft_cluster::report_backlog() {
  const bool had_one = std::exchange(has_backlog_, context_.outside.wal.stats().backlog >= serious_backlog);
  if (has_backlog_) seams_.log().time_write({}); // otherwise an idle log would not notice its recovery
  if (!had_one && !has_backlog_) return;
  const wire::status_answer news{.id = routes_query, .row = client::encode_status(own_status())};
  for (const auto& [id, p] : context_.peers)
    if (p.up && !p.refused) context_.outside.transport.send(id, news);
}

/// Only a learner knows how far it is in the further groups.
void raft_cluster::look_at_learners() {
  if (!context_.soft.serving || admin_.in_force().members.learners.empty()) return admin_.set_ready_in_groups({});
  if (status_.asked() || context_.admitted.is_closed() || context_.loop.now() < next_look_) return;
  next_look_ = context_.loop.now() + learner_look_interval;
  status_.collect(context_.loop.now(), [this](const std::vector<client::status_row>& rows) {
    std::vector<node_id> ready;
    for (const client::status_row& r : rows)
      if (!r.further.empty() && std::ranges::all_of(r.further, &client::group_report::ready)) ready.push_back(r.id);
    std::ranges::sort(ready);
    admin_.set_ready_in_groups(std::move(ready));
  });
}

void raft_cluster::post_members() {
  const roster& applied = context_.state.members().roster();
  if (applied.groups.count <= 1 || applied.index == posted_members_ || !context_.machine.ready().holds()) return;
  context_.outside.board.post(applied);
  if (!std::exchange(posted_members_, applied.index)) context_.outside.groups_known();
}

void raft_cluster::keep_groups_together() {
  const node_id leader = context_.core.soft().leader;
  if (!context_.is_further()) return context_.outside.board.post_first_leader(leader);
  bool ignores = false;
  if (!witnesses().empty() && !context_.options.raft.witness && !planted(bug::witness_for_any_group)) {
    const auto is_up = [this](node_id id) {
      const auto p = context_.peers.find(id);
      return p != context_.peers.end() && p->second.up;
    };
    const witness_rule::view v{.self = context_.options.raft.self,
                               .leader = leader,
                               .first_leader = context_.outside.board.first_leader(),
                               .reaches_witness = std::ranges::any_of(witnesses(), is_up),
                               .has_sole_copy = standing_.sole_copy};
    ignores = witness_rule_.ignores_witnesses(
        v, context_.clock.ticks(), std::max(seams_.timing.patience_ticks(), context_.options.raft.election_ticks));
  }
  context_.core.ignore_witnesses(ignores);
  awaits_first_leader_ = ignores && !leader;
}

void raft_cluster::post_standing() {
  if (const roster& applied = context_.state.members().roster(); !applied.members.joint()) {
    standing_.follows = applied.groups.follows;
    standing_.voters = applied.members.voters;
  }
  standing_.sole_copy = has_sole_copy();
  standing_.leader = context_.soft.leader;
  standing_.term = context_.soft.term;
  standing_.commit = context_.core.commit();
  standing_.applied = context_.machine.queues().applied();
  standing_.ready = context_.machine.ready().holds() && (!context_.is_further() || context_.outside.is_current());
  standing_.corrupt = context_.admitted.corrupt().substr(0, corruption_text_max);
  standing_.marks = marks();
  if (standing_.marks.size() > posted_marks)
    standing_.marks.erase(standing_.marks.begin(), standing_.marks.end() - posted_marks);
  context_.outside.board.post(context_.options.raft.group, standing_);
}

/// Stops serving a state that turned out to be corrupt, or serves it again. The first reason stays.
void raft_cluster::judged(const std::string& why) {
  if (context_.admitted.corrupt().empty() == why.empty()) return;
  context_.admitted.set_corrupt(why);
  context_.observer.corrupt(why);
  context_.outside.corrupt(why);
  if (why.empty()) return;
  context_.queues[waits_for::commit].end(); // the answers would come from that state
  context_.queues.refuse(request_errc::corrupt, why);
  context_.machine.state_lost();
  seams_.corrupted();
}

void raft_cluster::end() {
  status_.end();
  admin_.end();
  gathering_.end();
  relay_.end();
}

// --- other members ---

/// A member's routes change only with a restart, so one question for each stream is enough.
void raft_cluster::stream_began(node_id peer) {
  tracker_.check();
  if (!context_.is_further()) memory_.stream_began(peer);
  if (routes() != nullptr)
    context_.outside.transport.send(peer, wire::status_query{.id = routes_query, .group = wire::first_group});
}

void raft_cluster::take(node_id from, const wire::status_query& m) {
  if (m.id == leader_gathering::announcement) return gathering_.begin();
  if (m.id != succession_.fitness_query() || !context_.outside.wal.accepting_puts() || context_.options.raft.witness)
    return status_.asked_by(from, m);
  seams_.log().time_write([this, from, id = m.id] {
    client::status_row row = own_status();
    if (has_slow_disk() && !planted(bug::hand_to_slow_disk)) row.error = "its disk is slow";
    // Groups must be able to follow the leader of group 1.
    if (succession_.was_full_lately() && context_.outside.board.first_leader() != context_.options.raft.self)
      row.error = "its disk was full a moment ago";
    context_.outside.transport.send(from, wire::status_answer{.id = id, .row = client::encode_status(row)});
  });
}

void raft_cluster::take(node_id from, const wire::status_answer& m) {
  wire::decoded<client::status_row> row = client::decode_status(m.row);
  if (const auto peer = context_.peers.find(from);
      row.has_value() && routes() != nullptr && peer != context_.peers.end()) {
    routes()->learn(from, {.routes = row->routes, .data = peer->second.incarnation});
    maintain_routes();
  }
  if (row.has_value()) context_.peers[from].has_backlog = row->log_backlog_s >= serious_backlog.count();
  if (row.has_value() && !context_.is_further()) memory_.heard(context_.loop.now(), from, *row);
  if (row.has_value() && succession_.answered(m.id, from, *row)) return;
  status_.answered(context_.loop.now(), from, m.id, std::move(row));
}

void raft_cluster::take(node_id from, const wire::relay_request& m) {
  relay_.carry_out(from, m, context_.loop.now(), std::bind_front(&raft_cluster::serve_relayed, this));
}

void raft_cluster::serve_relayed(const relayed_request& r, coro::time_point deadline, const relayed_receiver& done) {
  const overloaded serve{
      [&](const client::member_change& c) {
        const auto by = kv::caller_in(c.by);
        const credentials_ref who = !by || !*by ? credentials_ref()
                                                : std::make_shared<const credentials>(credentials{
                                                      .how = by->how, .name = std::string(by->name), .token_at = {}});
        change_here(c, who, deadline, to_relay(done));
      },
      [&](const client::leader_transfer& t) { transfer_here(t, deadline, to_relay(done)); },
      [&](const client::join_request& j) { to_relay(done)(admin_.join(j)); },
      [&](const client::watchers_request& w) {
        done(client::watchers_reply{.ranges = context_.machine.watchers_of(w.key, client::watchers_named_max)});
      },
      [&](const client::links_request&) { done(context_.options.links()); },
      [&](const client::metrics_request&) {
        if (!context_.options.measure(context_.loop, done))
          done(client::client_error{.code = request_errc::overloaded, .text = describe(request_errc::overloaded)});
      }};
  std::visit(serve, r);
}

bool raft_cluster::takes_relayed(node_id member) const {
  const auto its = context_.peers.find(member);
  return its != context_.peers.end() && (its->second.features & wire::feature_relayed_changes) != 0 &&
         context_.outside.transport.connected(member);
}

node_id raft_cluster::relaying_leader() const {
  return !leads() && takes_relayed(context_.soft.leader) ? context_.soft.leader : node_id();
}

// --- clients ---

std::vector<client::state_mark> raft_cluster::marks() const {
  const apply_queues& all = context_.machine.queues();
  return all.is_shared() ? all.marks() : context_.state.marks();
}

client::status_row raft_cluster::own_status() const {
  client::status_row row =
      row_of_state(context_.options.self, context_.state, context_.machine.ready(), context_.outside.wal);
  const raft::soft_state soft = context_.core.soft();
  row.marks = marks();
  row.sole_copy = has_sole_copy();
  if (const std::size_t count = context_.state.members().roster().groups.count; count != 0) {
    group_board::standings all = context_.outside.board.groups();
    for (std::size_t n = 2; n <= count; ++n) {
      row.further.push_back(all[group_id(n)]);
      row.sole_copy = row.sole_copy || all[group_id(n)].sole_copy;
    }
  }
  row.group = context_.options.raft.group;
  row.role = soft.role;
  row.leader = soft.leader;
  row.term = soft.term;
  row.commit = context_.core.commit();
  add_memory(row, context_.machine.queues().memory());
  row.certificate_days = context_.options.certificate_days();
  row.has_keyspaces = context_.machine.groups_wanted() != 0;
  if (routes() != nullptr) {
    row.routes = routes()->report();
    row.default_closure = routes()->now()->closure(admin_.newest());
  }
  row.timing = seams_.timing.report();
  row.corrupt = context_.admitted.corrupt();
  for (const auto& [id, a] : context_.outside.transport.absent()) {
    if (a.why == wire::absence::cause::split) row.split = a.reason;
    if (raft::is_voter(context_.core.members(), id) && !context_.outside.transport.connected(id))
      row.unreached.push_back(id);
  }
  if (planted(bug::count_cut_voters)) row.unreached.clear();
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

/// The routes of a silent member stay in force, so its row shows them.
void raft_cluster::collect_status(status_receiver done) {
  if (routes() == nullptr) return status_.collect(context_.loop.now(), std::move(done));
  status_.collect(context_.loop.now(),
                  [known = routes()->now(), done = std::move(done)](std::vector<client::status_row> rows) {
                    for (client::status_row& r : rows)
                      if (const client::member_routes* const its = known->of(r.id); its != nullptr && !r.error.empty())
                        r.routes = *its;
                    done(rows);
                  });
}

std::string_view raft_cluster::leader_address() const {
  const auto found = context_.peers.find(context_.soft.leader);
  return found == context_.peers.end() ? std::string_view() : found->second.client_address;
}

void raft_cluster::join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) {
  const node_id leader = relaying_leader();
  if (!leader || relay_.is_crowded()) return done(admin_.join(r));
  const auto answered = [this, r, done = std::move(done)](const member_answer& a) {
    done(a.error == request_errc::invalid ? admin_.join(r)
                                          : a); // a leader of an earlier version must be asked directly
  };
  relay_.ask(leader, r, context_.loop.now(), deadline, from_relay(answered));
}

void raft_cluster::change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                                  member_receiver done) {
  const node_id leader = relaying_leader();
  if (!leader) return change_here(c, by, deadline, std::move(done));
  client::member_change passed_on = c;
  passed_on.by = kv::principal_of(caller_of(by));
  relay_.ask(leader, passed_on, context_.loop.now(), deadline, from_relay(std::move(done)));
}

void raft_cluster::change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                               member_receiver done) {
  // The leader decides. Other members change nothing, and their answer says so.
  if (!leads()) return admin_.change(c, deadline, std::move(done));
  const auto decided = [this, c, by, deadline, done = std::move(done)](const verdict& v) {
    if (v && is_unproven_among_tenants(context_.state.store(), by))
      return done({.error = request_errc::refused, .text = only_for_operators, .reply = {}});
    if (v) return admin_.change(c, deadline, with_audit(by, audit_of(c), done));
    if (!v.refusal) return done({.error = v.undecided, .text = describe(v.undecided), .reply = {}});
    done({.error = request_errc::denied, .text = v.refusal->message(), .reply = {}});
  };
  context_.machine.accounts().gate().judge({.by = by, .what = kv::action::change_cluster, .deadline = deadline},
                                           decided);
}

void raft_cluster::transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                                       coro::time_point deadline, member_receiver done) {
  done = with_audit(by, {.action = "leader transfer", .object = t.to}, std::move(done));
  if (is_unproven_among_tenants(context_.state.store(), by))
    return done({.error = request_errc::refused, .text = only_for_operators, .reply = {}});
  const node_id leader = how == at_follower::forward ? relaying_leader() : node_id();
  if (!leader) return transfer_here(t, deadline, std::move(done));
  const auto answered = [this, t, deadline, done = std::move(done)](const member_answer& a) {
    if (a.error != request_errc::invalid) return done(a);
    transfer_here(t, deadline, done); // the leader has an earlier version, so this sends the client there
  };
  relay_.ask(leader, t, context_.loop.now(), deadline, from_relay(answered));
}

void raft_cluster::transfer_here(const client::leader_transfer& t, coro::time_point deadline, member_receiver done) {
  admin_.transfer(t, deadline, gathering_.after_transfer(deadline, std::move(done)));
}

void raft_cluster::ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) {
  if (!takes_relayed(q.member))
    return done(client::client_error{.code = request_errc::invalid, .text = "this node cannot ask that member"});
  const auto request = std::visit([](const auto& what) { return relayed_request(what); }, q.what);
  relay_.ask(q.member, request, context_.loop.now(), deadline, std::move(done));
}

/// Returns a receiver that also reports the outcome to the audit log.
member_receiver raft_cluster::with_audit(const credentials_ref& by, audit_record r, member_receiver done) {
  return [this, by, r = std::move(r), done = std::move(done)](const member_answer& a) mutable {
    if (a.error != request_errc::none) r.error = a.text.empty() ? std::string(describe(a.error)) : a.text;
    if (a.error != request_errc::not_leader) context_.machine.accounts().guard().audit(by, r);
    done(a);
  };
}

} // namespace quorumd::node
