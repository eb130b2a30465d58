#include "daemon/node/control/group_set.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/control/control_plane.hpp"
#include "daemon/node/control/group_agent.hpp"
#include "daemon/node/control/members/group_members.hpp"
#include "daemon/node/hotstuff/hotstuff_ordering.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <type_traits>
#include <utility>

namespace quorumd::node {
namespace {

/// The further groups together get the budgets of one group, for the log on disk, in memory, and on a stream.
group_options share_of(group_options o, group_id id, std::size_t groups) {
  const auto divide = [parts = groups - 1](auto& bytes) {
    using number = std::remove_reference_t<decltype(bytes)>;
    bytes = std::max<number>(bytes / parts, std::min<number>(bytes, 2 * 1024 * 1024));
  };
  divide(o.snapshots.every_bytes);
  divide(o.snapshots.large_state_bytes);
  divide(o.snapshots.trailing_bytes);
  divide(o.raft.cache_bytes_max);
  divide(o.raft.inflight_bytes_max);
  if (o.snapshots.stagger != 0) o.snapshots.stagger += id.value();
  o.raft.group = id;
  o.raft.seed = kv::hash_of(std::array{o.raft.seed, id.value()});
  // No earlier data directory had this member's number, so it has forgotten nothing.
  o.raft.joined_at = {};
  o.raft.joined_term = {};
  o.introduced = {};
  return o;
}

coro::task<void> note_lag(group* g, coro::duration at_most, std::atomic<bool>* lags) {
  const bool is_current = co_await g->catch_up(at_most);
  if (!is_current) *lags = true;
}

} // namespace

// --- building ---

replica_resources group_set::resources_of(group_id id, wire::peer_sender& transport) const {
  return {.self = options_.self,
          .data_dir = directory_.path(),
          .wal = wal_,
          .snapshots = {outside_.files, directory_.snapshot_directory(), options_.self.cluster, id},
          .transport = transport,
          .snapshot_worker = outside_.snapshot_worker,
          .reports = *outside_.reports};
}

void group_set::build(group_id id, const group_options& o, group::origin state, const group::ordering_maker& make) {
  slot& s = slots_[id.value()];
  QUORUMD_INVARIANT(!s.replica, "a member runs one replica of a group, so it votes once");
  const group::options pace{.tick = o.tick, .election_timeout = election_timeout_, .turn_budget = o.turn_budget};
  const group::dependencies around{.id = id,
                                   .loop = loop_of(id.value()),
                                   .self = options_.self,
                                   .peers = streams_,
                                   .observer = s.reporter ? *s.reporter : outside_.observer,
                                   .fatal = outside_.fatal,
                                   .passwords = outside_.passwords,
                                   .worker = &outside_.snapshot_worker};
  s.replica = std::make_unique<group>(pace, around, o, std::move(state), make);
}

void group_set::build_raft(const group_options& o, group::origin state, const raft::initial_state& core) {
  const group_id id = o.raft.group;
  slot& s = slots_[id.value()];
  const raft_resources resources{resources_of(id, s.sender.emplace(streams_.transport(), id, count_)), board_};
  build(id, o, std::move(state), [&](const turn_context& turn, state_machine& machine) {
    return std::make_unique<raft_ordering>(o, resources, turn, machine, core);
  });
  auto& its_raft = dynamic_cast<raft_ordering&>(s.replica->the_ordering());
  if (id == wire::first_group) // it refers to the options, so it gets the lasting ones
    s.supervisor = std::make_unique<control_plane>(s.replica->context(), options_, resources, s.replica->keyspaces(),
                                                   *s.replica, its_raft, *this, streams_);
  else
    s.supervisor =
        std::make_unique<group_agent>(s.replica->context(), resources, s.replica->keyspaces(), *s.replica, its_raft);
  its_raft.members().set_supervisor(*s.supervisor);
}

void group_set::open(group::origin state, const raft::initial_state& core,
                     std::map<group_id, recovered_replica> further) {
  recovered_ = std::move(further);
  build_raft(options_, std::move(state), core);
  connect_first();
}

void group_set::open(group::origin state, const charter_options& charter, hotstuff_start start) {
  const group_options& g = options_;
  const hotstuff_options o{charter,          g.self,   g.store, g.waiting_max, g.snapshots.slice_bytes,
                           g.snapshots.rate, g.corrupt};
  const hotstuff_resources resources{resources_of(chain_group, streams_.transport()),
                                     {outside_.files, backup_directory(directory_.path()), g.self.cluster, chain_group},
                                     streams_};
  build(chain_group, g, std::move(state), [&](const turn_context& turn, state_machine& machine) {
    return std::make_unique<hotstuff_ordering>(o, resources, turn, machine, std::move(start));
  });
  connect_first();
}

void group_set::connect_first() {
  slots_[1].running = &first();
  streams_.attach(first());
}

// --- starting and ending ---

void group_set::start_further() {
  if (closed_ || count_ != 1) return;
  const std::shared_ptr<const roster> members = board_.members();
  QUORUMD_INVARIANT(members->groups.count <= wire::groups_max, "a roster names no more groups than a node has slots");
  count_ = members->groups.count;
  for (std::size_t n = 2; n <= count_; ++n) {
    const auto from = std::make_shared<recovered_replica>(std::move(recovered_[group_id(n)]));
    loop_of(n).post([this, n, members, from] { start(group_id(n), *members, std::move(*from)); });
  }
  recovered_.clear();
}

void group_set::start(group_id id, const roster& of_first, recovered_replica from) {
  QUORUMD_INVARIANT(id > wire::first_group && id.value() <= of_first.groups.count,
                    "a further group has a log of its own, and the first group's roster names it");
  group_options o = share_of(options_, id, of_first.groups.count);
  o.corrupt = std::move(from.corrupt);
  const roster begun = beginning_of_further(of_first);
  if (!from.state.store) from.state.store = std::make_unique<kv::store>(o.store);
  from.state.members.begin_with(begun);
  if (!from.core.start.index) from.core.start.members = begun.members;

  slot& s = slots_[id.value()];
  s.reporter.emplace(outside_.observer, id, board_);
  build_raft(o,
             {.state = std::move(from.state),
              .member = {.self = o.raft.self,
                         .data = {},
                         .recovered = from.core.commit,
                         .lacks_entries = bool(from.core.lost)},
              .witness = o.raft.witness},
             from.core);
  s.replica->start();
  s.running = s.replica.get();
  outside_.network_loop.post([this, &g = *s.replica] { streams_.attach(g); });
}

coro::task<void> group_set::run_step(std::size_t number, const step* s) {
  co_await boost::asio::post(loop_of(number).get_executor(), coro::use_task); // the group's start may still be queued
  QUORUMD_INVARIANT(slots_[number].replica != nullptr, "a group has started before it catches up, drains or ends");
  co_await (*s)(*slots_[number].replica);
}

coro::task<void> group_set::visit(std::size_t number, const step* s) {
  auto there = run_step(number, s);
  co_await boost::asio::co_spawn(loop_of(number).get_executor(), std::move(there), coro::use_task);
}

coro::task<void> group_set::with_further(step s) {
  if (count_ == 1) co_return;
  coro::task_group all(loop_of(1));
  for (std::size_t n = 2; n <= count_; ++n) all.spawn(visit(n, &s));
  co_await all.join();
}

coro::task<bool> group_set::catch_up(coro::duration at_most) {
  std::atomic<bool> lags = false;
  co_await note_lag(&first(), at_most, &lags);
  if (lags) co_return false;
  auto further = with_further([&](group& g) { return note_lag(&g, at_most, &lags); });
  co_await std::move(further);
  co_return !lags;
}

coro::task<void> group_set::drain(coro::duration at_most) {
  closed_ = true;
  if (count_ == 1) co_return co_await first().drain(at_most);
  coro::task_group all(loop_of(1));
  all.spawn(first().drain(at_most));
  all.spawn(with_further([at_most](group& g) { return g.drain(at_most); }));
  co_await all.join();
}

coro::task<void> group_set::end() {
  auto further = with_further([](group& g) { return g.end(); }); // they answer requests of the first group
  co_await std::move(further);
  co_await first().end();
}

// --- finding ---

group* group_set::running(group_id id) const {
  return id.value() < slots_.size() ? slots_[id.value()].running.load() : nullptr;
}

std::vector<group*> group_set::groups_on(const coro::loop& l) const {
  std::vector<group*> all;
  for (std::size_t n = 1; n <= count_; ++n)
    if (group* const g = running(group_id(n)); g != nullptr && &loop_of(n) == &l) all.push_back(g);
  return all;
}

std::optional<keyspace_directory::listing> group_set::find(std::string_view name) const {
  const group* const g = running(group_of_name(name, count_));
  return g != nullptr ? g->tenants().find(name) : std::nullopt;
}

std::optional<std::string> group_set::keyspace_of_certificate(std::string_view name) const {
  auto claim = claim_on(name);
  if (!claim) return std::nullopt;
  const auto found = find(*claim);
  return found && std::ranges::count(found->settings.certificates, name) != 0 ? claim : std::string();
}

bool group_set::is_complete() const {
  for (std::size_t n = 2; n <= count_; ++n)
    if (const group* const g = running(group_id(n)); g == nullptr || !g->tenants().is_complete()) return false;
  return true;
}

std::uint64_t group_set::changes() const {
  std::uint64_t sum = 0;
  for (std::size_t n = 1; n <= count_; ++n)
    if (const group* const g = running(group_id(n))) sum += g->tenants().changes();
  return sum;
}

} // namespace quorumd::node
