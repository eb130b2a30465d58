#include "daemon/node/control/further_group.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/raft/members/group_members.hpp"
#include "daemon/node/raft/raft_ordering.hpp"

#include <algorithm>
#include <array>

namespace quorumd::node {
namespace {

/// The further groups together get the budgets of one group, for the log on disk, in memory, and on a stream.
group_options share_of(group_options o, group_id id, std::size_t groups) {
  const auto divide = [parts = groups - 1](auto& bytes) {
    using number = std::remove_reference_t<decltype(bytes)>;
    bytes = std::max<number>(bytes / parts, std::min<number>(bytes, 2 * 1024 * 1024));
  };
  divide(o.snapshots.every_bytes);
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

} // namespace

further_group::further_group(const group_commons& c, group_id id, coro::loop& loop, const roster& first,
                             recovered_replica from)
    : commons_(c)
    , id_(id)
    , loop_(loop)
    , line_(c.streams, id, c.groups)
    , observer_(c.observer, id, c.board)
    , tasks_(loop) {
  QUORUMD_INVARIANT(id > wire::first_group && id.value() <= first.groups.count,
                    "a further group has a log of its own, and the first group's roster names it");
  group_options o = share_of(c.options, id, first.groups.count);
  o.corrupt = std::move(from.corrupt);
  if (!o.corrupt.empty()) static_cast<observer&>(observer_).corrupt(o.corrupt);
  const roster begun = beginning_of_further(first);
  if (!from.state.store) from.state.store = std::make_unique<kv::store>(o.store);
  from.state.members.begin_with(begun);
  if (!from.core.start.index) from.core.start.members = begun.members;
  const group::options pace{
      .tick = o.tick, .election_timeout = o.tick * o.raft.election_ticks, .turn_budget = o.turn_budget};
  const group::seams around{.loop = loop,
                            .observer = observer_,
                            .fatal = c.fatal,
                            .passwords = c.passwords,
                            .worker = &c.snapshot_worker,
                            .host = this,
                            .store = o.store,
                            .id = id};
  keyspace::origin state{.state = std::move(from.state),
                         .member = {.self = o.raft.self, .data = {}, .recovered = from.core.commit},
                         .witness = o.raft.witness};
  group_ =
      std::make_unique<group>(pace, around, o, std::move(state), [&](const turn_context& turn, state_machine& machine) {
        return std::make_unique<raft_ordering>(o, seams_of_raft(), turn, machine, from.core);
      });
}

raft_seams further_group::seams_of_raft() {
  return {.wal = commons_.wal,
          .snapshots = {commons_.files, commons_.directory.snapshot_directory(), self().cluster, id_},
          .transport = line_,
          .snapshot_worker = commons_.snapshot_worker,
          .refuse = [](node_id, const std::string&) {}, // the first group alone manages the streams
          .members_changed = [](const membership&, const std::vector<wire::member>&) {},
          .corrupt = [this](const std::string& why) { tasks_.spawn(mark_corrupt(why)); },
          .board = commons_.board,
          .is_current = [this] { return probe_.look(loop_.now()); }};
}

coro::task<void> further_group::mark_corrupt(std::string why) {
  auto write = [this, &why] {
    return storage::write_corruption_marker(commons_.files, commons_.directory.path(), why, id_);
  };
  const storage::result<void> noted = co_await coro::run_on(commons_.snapshot_worker, loop_, write);
  if (!noted) commons_.observer.corruption_marker_failed(noted.error().message());
}

coro::task<void> further_group::end() {
  tasks_.cancel();
  group_->fail_all(); // now, because a snapshot's job on a slow disk may take long
  co_await tasks_.join();
  group_->fail_all(); // requests that came meanwhile
}

} // namespace quorumd::node
