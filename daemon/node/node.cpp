#include "daemon/node/node.hpp"

#include "consensus/types/planted.hpp"
#include "wire/member_endpoints.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {

peer_event event_of(node_id from, peer_event::kind what) {
  peer_event e;
  e.from = from;
  e.what = what;
  return e;
}

/// The member with that name or address, if its data directory is on record.
node_id started_before(const client::members_reply& all, const std::string& name,
                       const std::vector<std::string>& addresses) {
  for (const client::member_row& row : all.rows) {
    const auto is_its = [&](const std::string& address) { return wire::is_at(row.address, row.urls, address); };
    if (row.incarnation && (row.name == name || std::ranges::any_of(addresses, is_its))) return row.id;
  }
  return {};
}

/// Asks with the address that the cluster knows for the newcomer.
wire::admission admit(const cluster_view& cluster, const std::string& name, const std::vector<std::string>& addresses) {
  const client::members_reply all = cluster.members();
  const roster listed = introduction_from(all).members;
  client::join_request r{.name = name, .address = addresses.empty() ? std::string() : addresses.front()};
  for (const std::string& address : addresses)
    if (listed.find_unnamed(address)) r.address = address;
  if (r.name.size() > client::member_name_max || r.address.size() > client::member_address_max)
    return {.id = {}, .term = {}, .refusal = "its name or its address is too long"};
  const member_answer a = cluster.join(r);
  if (a.error != wire::request_errc::none)
    return {.id = started_before(all, name, addresses),
            .term = {},
            .refusal = a.text,
            .from_leader = a.error != wire::request_errc::not_leader};
  const introduction told = introduction_from(a.reply);
  return {.id = told.members.find_newcomer(r.name, r.address),
          .term = told.term,
          .roster = encode_roster(told.members),
          .from_leader = true};
}

} // namespace

node::node(node_options o, node_seams s)
    : options_(std::move(o))
    , seams_(s)
    , group_tasks_(s.group_loop) {
  options_.group.memory = std::make_shared<memory_budget>();
  set_memory_limit(options_.memory_bytes);
}

node::~node() = default;

storage::result<std::unique_ptr<node>> node::open(node_options o, node_seams s, const recovery_progress& progress,
                                                  const recovery_repair& repair) {
  std::unique_ptr<node> n(new node(std::move(o), s));
  const auto recovered = n->options_.hotstuff ? n->recover_hotstuff(progress) : n->recover(progress, repair);
  if (!recovered) return recovered.error();
  return n;
}

recovery_options node::recovery() const {
  recovery_options o{.data_dir = options_.data_dir,
                     .joined = options_.joined,
                     .transport = options_.transport,
                     .wal = options_.wal,
                     .group = options_.group.raft.group,
                     .store = options_.group.store,
                     .slice_bytes = options_.group.transfers.slice_bytes,
                     .promise_us = options_.group.raft.lease_ticks * options_.group.raft.tick_us};
  o.transport.self = options_.self;
  return o;
}

storage::result<void> node::recover(const recovery_progress& progress, const recovery_repair& repair) {
  raft::options& raft = options_.group.raft;
  raft.tick_us =
      static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::microseconds>(options_.group.tick).count());
  options_.transport.election_timeout = options_.group.tick * raft.election_ticks;
  options_.self.features |= wire::feature_member_changes | wire::feature_sessions | wire::feature_packed_chunks |
                            wire::feature_witnesses | wire::feature_leases | wire::feature_history_age |
                            wire::feature_relayed_changes | wire::feature_delegated_snapshots | wire::feature_pieces |
                            wire::feature_lent_entries | wire::feature_known_blocks | wire::feature_auth |
                            wire::feature_large_requests | wire::feature_timing | wire::feature_timetables |
                            wire::feature_links | wire::feature_keyspaces;
  options_.self.features &= ~options_.hidden_features;
  if (storage::has_member_key(seams_.files, options_.data_dir))
    return storage::error(storage::error_code::foreign, options_.data_dir,
                          "this is the directory of a HotStuff member: set cluster.protocol and cluster.charter");
  node_recovery from(recovery(), {.files = seams_.files, .entropy = seams_.entropy, .observer = seams_.observer});
  auto recovered = from.run(progress, repair);
  if (!recovered) return recovered.error();
  directory_ = std::move(recovered->directory);
  wal_ = std::move(recovered->wal);
  members_differ_ = std::move(recovered->members_differ);
  replays_records_ = recovered->core.commit > recovered->core.applied && !recovered->state.members.has_all_records();
  recovered->self.directories = recovered->state.members.directories();
  if (auto connected = connect(std::move(recovered->self)); !connected) return connected;
  raft.self = options_.self.id;
  // A promise from before the restart holds: the first answers to heartbeats come later.
  if (recovered->promised_us != 0)
    raft.promised_ticks = recovered->promised_us / raft.tick_us + 2; // the first tick may come at any moment
  raft.joined_at = recovered->first.index;
  options_.group.introduced = recovered->first;
  if (const auto own = recovered->first.records.find(raft.self); own != recovered->first.records.end())
    raft.witness = own->second.witness; // this never changes for a data directory
  raft.joined_term = directory_->identity().beginning_term;
  raft.seed = seams_.entropy.next();
  keyspace::origin state{.state = std::move(recovered->state),
                         .member = {.self = raft.self,
                                    .data = options_.self.incarnation,
                                    .recovered = recovered->core.commit,
                                    .joined = bool(raft.joined_at)},
                         .witness = raft.witness};
  make_groups(
      std::move(state),
      [&](const turn_context& turn, state_machine& machine) {
        auto made = std::make_unique<raft_ordering>(options_.group, seams_of_raft(), turn, machine, recovered->core);
        raft_ = made.get();
        return made;
      },
      std::move(recovered->further));
  return {};
}

storage::result<void> node::recover_hotstuff(const recovery_progress& progress) {
  const charter_options& c = *options_.hotstuff;
  options_.transport.election_timeout = c.timeout;
  options_.transport.heartbeat = c.timeout / 3; // a stream is probed after one timeout, and closed after two
  options_.self.features = wire::feature_pieces;
  const recovery_options from = recovery();
  auto recovered = hotstuff_recovery(from, c, {seams_.files, seams_.entropy, seams_.observer}).run(progress);
  if (!recovered) return recovered.error();
  directory_ = std::move(recovered->directory);
  wal_ = std::move(recovered->wal);
  if (auto connected = connect(std::move(recovered->self)); !connected) return connected;
  reachable_ = options_.self.members;

  const group_options& g = options_.group;
  const log_index applied = recovered->start.log.last ? recovered->state.store->applied() : log_index();
  keyspace::origin state{
      .state = std::move(recovered->state),
      .member = {.self = g.self.id, .data = recorded_for(g.self.id), .recovered = applied, .trusts_backup = false}};
  make_groups(std::move(state), [&](const turn_context& turn, state_machine& machine) {
    hotstuff_options o{c,
                       g.self,
                       g.store,
                       g.waiting_max,
                       g.snapshots.slice_bytes,
                       g.snapshots.rate,
                       g.corrupt,
                       g.certificate_days,
                       g.links};
    auto made = std::make_unique<hotstuff_ordering>(std::move(o), seams_of_hotstuff(), turn, machine,
                                                    std::move(recovered->start));
    hotstuff_ = made.get();
    return made;
  });
  return {};
}

storage::result<void> node::connect(wire::local_identity self) {
  options_.transport.self = options_.group.self = options_.self = std::move(self);
  seams_.observer.members_known(options_.self.members);
  wire::peer_handler& handler = *this;
  transport_ = std::make_unique<wire::transport>(seams_.network_loop, seams_.network, seams_.entropy,
                                                 options_.transport, handler, seams_.peer_observer);
  line_ = std::make_unique<group_line>(*transport_, wire::first_group, groups_);
  auto marker = storage::read_corruption_marker(seams_.files, options_.data_dir);
  if (!marker) return marker.error();
  options_.group.corrupt = std::move(*marker);
  if (!options_.group.corrupt.empty()) seams_.observer.corrupt(options_.group.corrupt);
  return {};
}

void node::refuse(node_id id, const std::string& reason) {
  seams_.observer.member_refused(id, reason);
  seams_.network_loop.post([this, id, reason] { transport_->disconnect(id, reason); });
}

hotstuff_seams node::seams_of_hotstuff() {
  return {
      .wal = *wal_,
      .snapshots = {seams_.files, directory_->snapshot_directory(), options_.self.cluster, chain_group},
      .backups = {seams_.files, backup_directory(options_.data_dir), options_.self.cluster, chain_group},
      .transport = *transport_,
      .snapshot_worker = seams_.snapshot_worker,
      .refuse = std::bind_front(&node::refuse, this),
      .admit =
          [this](log_index serial, const std::vector<wire::member>& members) {
            seams_.observer.members_known(members);
            {
              const std::lock_guard lock(members_mutex_);
              reachable_ = members;
            }
            seams_.network_loop.post([this, serial, members] { transport_->set_members(serial, members, members); });
          },
      .corrupt = [this](const std::string& why) { group_tasks_.spawn(mark_corrupt(why)); },
  };
}

raft_seams node::seams_of_raft() {
  return {
      .wal = *wal_,
      .snapshots = {.files = seams_.files,
                    .directory = directory_->snapshot_directory(),
                    .cluster = options_.self.cluster,
                    .group = options_.group.raft.group},
      .transport = *line_,
      .snapshot_worker = seams_.snapshot_worker,
      .refuse = std::bind_front(&node::refuse, this),
      .members_changed =
          [this](const membership& m, const std::vector<wire::member>& reachable) {
            seams_.observer.members_known(reachable);
            {
              const std::lock_guard lock(members_mutex_);
              members_ = m;
              reachable_ = reachable;
            }
            seams_.network_loop.post([this, index = m.roster().index, members = m.roster().listed(), reachable,
                                      directories = m.directories()] {
              transport_->set_directories(directories);
              transport_->set_members(index, members, reachable);
            });
          },
      .corrupt = [this](const std::string& why) { group_tasks_.spawn(mark_corrupt(why)); },
      .board = board_,
      .groups_known = [this] { further_->start(); },
  };
}

void node::make_groups(keyspace::origin from, const group::ordering_maker& make,
                       std::map<group_id, recovered_replica> further) {
  const group_options& o = options_.group;
  const group::options pace{
      .tick = o.tick, .election_timeout = options_.transport.election_timeout, .turn_budget = o.turn_budget};
  const group::seams around{.loop = seams_.group_loop,
                            .observer = seams_.observer,
                            .fatal = seams_.fatal,
                            .passwords = seams_.passwords,
                            .worker = &seams_.snapshot_worker,
                            .host = this,
                            .store = o.store,
                            .id = wire::first_group,
                            .further =
                                [this](group_id id, std::function<void(keyspace&)> f) {
                                  further_group* const g = further_->running(id);
                                  if (g != nullptr) g->call(std::move(f));
                                  return g != nullptr;
                                },
                            .trouble_elsewhere = [this] { return further_->trouble(); }};
  group_ = std::make_unique<group>(pace, around, o, std::move(from), make);
  peers_.attach(wire::first_group, [this](peer_event e) { group_->deliver(std::move(e)); });
  const group_commons commons{.options = o,
                              .node = *this,
                              .wal = *wal_,
                              .directory = *directory_,
                              .files = seams_.files,
                              .streams = *transport_,
                              .snapshot_worker = seams_.snapshot_worker,
                              .passwords = seams_.passwords,
                              .fatal = seams_.fatal,
                              .observer = seams_.observer,
                              .board = board_,
                              .groups = groups_};
  std::vector<coro::loop*> loops = seams_.further_loops;
  loops.insert(loops.begin(), &seams_.group_loop);
  further_ = std::make_unique<group_set>(
      commons, group_set::seams{std::move(loops), seams_.network_loop, peers_, group_->keyspaces(), groups_},
      std::move(further));
}

coro::task<boost::system::result<void>> node::start() {
  if (replays_records_) transport_->hold();
  auto listening = transport_->start();
  if (!listening) co_return listening;
  auto run = run_group();
  co_await boost::asio::co_spawn(seams_.group_loop.get_executor(), std::move(run), coro::use_task);
  co_return boost::system::result<void>();
}

coro::task<void> node::run_group() {
  wal_->start(seams_.group_loop, seams_.log_worker, seams_.prepare_worker, seams_.clock);
  group_tasks_.spawn(group_->run());
  group_tasks_.spawn(wal_->run_space_watch());
  if (replays_records_) group_tasks_.spawn(release_transport());
  co_return;
}

/// Without its records, this node would accept an emptied member, or the leader of a second cluster.
coro::task<void> node::release_transport() {
  for (bool replayed = false; !replayed && !the_keyspace().state().members().has_all_records();)
    replayed = co_await group_->catch_up(options_.group.tick);
  seams_.network_loop.post([this] { transport_->release(); });
}

std::uint64_t node::applied_in_all_groups() {
  std::uint64_t sum = group_->queues().applied().value();
  for (const auto& [id, standing] : board_.groups())
    if (id != wire::first_group) sum += standing.applied.value();
  return sum;
}

coro::task<bool> node::catch_up(coro::duration at_most) {
  if (!co_await group_->catch_up(at_most)) co_return false;
  co_return co_await further_->catch_up(at_most);
}

bool node::is_joining() const {
  return group_->the_keyspace().is_joining() || (options_.group.raft.joined_at && !further_->is_complete());
}

coro::task<void> node::drain_groups(coro::duration grace) {
  coro::task<void> further = further_->drain(grace);
  if (groups_ == 1) co_return co_await group_->drain(grace);
  coro::task_group all(seams_.group_loop);
  all.spawn(group_->drain(grace));
  all.spawn(std::move(further));
  co_await all.join();
}

coro::task<void> node::stop(coro::duration grace) {
  auto drained = drain_groups(grace);
  co_await boost::asio::co_spawn(seams_.group_loop.get_executor(), std::move(drained), coro::use_task);
  auto ended = end_group();
  co_await boost::asio::co_spawn(seams_.group_loop.get_executor(), std::move(ended), coro::use_task);
  co_await transport_->stop();
}

coro::task<void> node::mark_corrupt(std::string why) {
  auto write = [this, &why] { return storage::write_corruption_marker(seams_.files, directory_->path(), why); };
  const storage::result<void> noted = co_await coro::run_on(seams_.snapshot_worker, seams_.group_loop, write);
  if (!noted) seams_.observer.corruption_marker_failed(noted.error().message());
}

coro::task<void> node::end_group() {
  if (groups_ != 1) co_await further_->end(); // first, because they answer requests of the first group
  group_tasks_.cancel();
  group_->fail_all(); // now, because a snapshot's job on a slow disk may take long
  co_await group_tasks_.join();
  group_->fail_all(); // requests that came meanwhile
  co_await wal_->stop();
}

void node::call(std::function<void(keyspace&)> f) {
  group_->call([this, f = std::move(f)] { f(the_keyspace()); });
}

void node::on_peer_up(node_id id, const wire::peer_info& info) {
  peer_event e = event_of(id, peer_event::kind::up);
  e.incarnation = info.incarnation;
  e.boot = info.boot;
  e.features = info.features;
  e.members_index = info.members_index;
  e.name = info.name;
  e.client_address = info.client_address;
  e.client_urls = info.client_urls;
  peers_.take(std::move(e));
}

void node::on_peer_down(node_id id, const std::string&) {
  peers_.take(event_of(id, peer_event::kind::down));
}

void node::on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold hold) {
  peer_event e = event_of(from, peer_event::kind::messages);
  e.messages = std::move(batch);
  e.hold = std::move(hold);
  peers_.take(std::move(e));
}

void node::on_peer_writable(node_id id, bool writable) {
  peers_.take(event_of(id, writable ? peer_event::kind::room : peer_event::kind::full));
}

void node::on_removed(node_id by, log_index at) {
  peer_event e = event_of(by, peer_event::kind::removed);
  e.members_index = at;
  peers_.take(std::move(e));
}

std::optional<std::string> node::check_incarnation(node_id id, incarnation seen, log_index members_index) {
  const std::lock_guard lock(members_mutex_);
  if (members_index > members_.changed_at() || planted(bug::accept_any_data)) return std::nullopt;
  return members_.objection(id, seen);
}

void node::on_newcomer(std::string name, std::vector<std::string> addresses,
                       std::function<void(wire::admission)> done) {
  call([this, name = std::move(name), addresses = std::move(addresses), done = std::move(done)](keyspace& k) {
    seams_.network_loop.post([done, answer = admit(k.cluster(), name, addresses)] { done(answer); });
  });
}

std::vector<wire::member> node::members() const {
  const std::lock_guard lock(members_mutex_);
  return reachable_;
}

} // namespace quorumd::node
