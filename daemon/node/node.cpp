#include "daemon/node/node.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/control/control_plane.hpp"

#include <boost/asio/co_spawn.hpp>

#include <chrono>
#include <utility>

namespace quorumd::node {

node::node(node_options o, environment s)
    : options_(std::move(o))
    , outside_(s) {
  options_.group.memory = std::make_shared<memory_budget>(options_.self.name, outside_.heap, !options_.hotstuff);
  options_.group.conditions = std::make_shared<health::board>();
  set_memory_limit(options_.memory_bytes);
}

node::~node() = default;

storage::result<std::unique_ptr<node>> node::open(node_options o, environment s, const recovery_progress& progress,
                                                  peer_repair* repair) {
  std::unique_ptr<node> n(new node(std::move(o), s));
  const auto recovered = n->options_.hotstuff ? n->recover_hotstuff(progress) : n->recover(progress, repair);
  if (!recovered) return recovered.error();
  return n;
}

recovery_options node::recovery() const {
  recovery_options o{.data_dir = options_.data_dir,
                     .admin_socket = options_.admin_socket,
                     .joined = options_.joined,
                     .transport = options_.transport,
                     .wal = options_.wal,
                     .group = options_.group.raft.group,
                     .store = options_.group.store,
                     .slice_bytes = options_.group.transfers.slice_bytes,
                     .threads = options_.recovery_threads,
                     .promise_us = options_.group.raft.lease_ticks * options_.group.raft.tick_us};
  o.transport.self = options_.self;
  return o;
}

storage::result<void> node::recover(const recovery_progress& progress, peer_repair* repair) {
  raft::options& raft = options_.group.raft;
  raft.tick_us =
      static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::microseconds>(options_.group.tick).count());
  options_.transport.election_timeout = options_.group.tick * raft.election_ticks;

  if (storage::has_member_key(outside_.files, options_.data_dir))
    return storage::error(storage::error_code::foreign, options_.data_dir,
                          "this is the directory of a HotStuff member: set cluster.protocol and cluster.charter");
  node_recovery from(recovery(), {.files = outside_.files, .entropy = outside_.entropy, .observer = outside_.observer});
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
  raft.seed = outside_.entropy.next();
  raft.names_terms = true;
  group::origin state{.state = std::move(recovered->state),
                      .member = {.self = raft.self,
                                 .data = options_.self.incarnation,
                                 .recovered = recovered->core.commit,
                                 .joined = bool(raft.joined_at),
                                 .lacks_entries = bool(recovered->core.lost)},
                      .witness = raft.witness};
  groups_->open(std::move(state), recovered->core, std::move(recovered->further));
  return {};
}

storage::result<void> node::recover_hotstuff(const recovery_progress& progress) {
  const charter_options& c = *options_.hotstuff;
  options_.transport.election_timeout = c.timeout;
  options_.transport.heartbeat = c.timeout / 3; // a stream is probed after one timeout, and closed after two
  options_.transport.bounds_delay = true;
  const recovery_options from = recovery();
  auto recovered = hotstuff_recovery(from, c, {outside_.files, outside_.entropy, outside_.observer}).run(progress);
  if (!recovered) return recovered.error();
  directory_ = std::move(recovered->directory);
  wal_ = std::move(recovered->wal);
  if (auto connected = connect(std::move(recovered->self)); !connected) return connected;

  const group_options& g = options_.group;
  const log_index applied = recovered->start.log.last ? recovered->state.store->applied() : log_index();
  group::origin state{
      .state = std::move(recovered->state),
      .member = {.self = g.self.id, .data = recorded_for(g.self.id), .recovered = applied, .trusts_backup = false}};
  charter_options trusted = c;
  if (recovered->start.lost) trusted.charter = recovered->start.lost->charter;
  groups_->open(std::move(state), trusted, std::move(recovered->start));
  return {};
}

storage::result<void> node::connect(wire::local_identity self) {
  options_.transport.self = options_.group.self = options_.self = std::move(self);
  auto marker = storage::read_corruption_marker(outside_.files, options_.data_dir);
  if (!marker) return marker.error();
  options_.group.corrupt = std::move(*marker);
  streams_ = std::make_unique<peer_streams>(options_.transport, outside_);
  if (options_.ends_if_started_before) streams_->end_if_started_before(options_.data_dir);
  groups_ = std::make_unique<group_set>(options_.group, options_.transport.election_timeout, outside_, *streams_, *wal_,
                                        *directory_);
  return {};
}

coro::task<boost::system::result<void>> node::start() {
  if (replays_records_) transport().hold();
  auto listening = transport().start();
  if (!listening) co_return listening;
  auto run = run_group();
  co_await boost::asio::co_spawn(outside_.group_loop.get_executor(), std::move(run), coro::use_task);
  co_return boost::system::result<void>();
}

coro::task<void> node::run_group() {
  wal_->start(outside_.group_loop, outside_.log_worker, outside_.prepare_worker, outside_.clock);
  the_group().start();
  the_group().spawn(wal_->run_space_watch());
  the_group().spawn(wal_->run_seals());
  if (replays_records_) the_group().spawn(release_transport());
  co_return;
}

/// Without its records, this node would accept an emptied member, or the leader of a second cluster.
coro::task<void> node::release_transport() {
  for (bool replayed = false; !replayed && !the_keyspace().state().members().has_all_records();)
    replayed = co_await the_group().catch_up(options_.group.tick);
  outside_.network_loop.post([this] { transport().release(); });
}

raft_ordering& node::the_raft() const {
  QUORUMD_INVARIANT(!options_.hotstuff, "the caller knows the protocol");
  return static_cast<raft_ordering&>(the_group().the_ordering());
}

control_plane& node::the_control_plane() const {
  return dynamic_cast<control_plane&>(the_raft().members().supervisor());
}

const hotstuff_ordering& node::the_hotstuff() const {
  QUORUMD_INVARIANT(options_.hotstuff.has_value(), "the caller knows the protocol");
  return static_cast<const hotstuff_ordering&>(the_group().the_ordering());
}

std::uint64_t node::applied_in_all_groups() {
  std::uint64_t sum = the_group().queues().applied().value();
  for (const auto& [id, standing] : board().groups())
    if (id != wire::first_group) sum += standing.applied.value();
  return sum;
}

bool node::is_joining() const {
  return the_group().the_keyspace().is_joining() || (options_.group.raft.joined_at && !groups_->is_complete());
}

coro::task<void> node::stop(coro::duration grace) {
  auto drained = groups_->drain(grace);
  co_await boost::asio::co_spawn(outside_.group_loop.get_executor(), std::move(drained), coro::use_task);
  auto ended = end_groups();
  co_await boost::asio::co_spawn(outside_.group_loop.get_executor(), std::move(ended), coro::use_task);
  co_await transport().stop();
}

coro::task<void> node::end_groups() {
  co_await groups_->end();
  co_await wal_->stop();
}

} // namespace quorumd::node
