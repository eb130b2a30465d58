#include "daemon/node/raft/snapshots/snapshot_service.hpp"

#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/raft_world.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node::test::snapshot_service_test {
namespace {

using namespace std::chrono_literals;

struct no_fatal final : coro::fatal_hook {
  void fatal(coro::fatal_cause, const std::string& reason) override { FAIL(reason); }
};

constexpr snapshot_policy every_hundred{.every_entries = 100, .trailing_entries = 0, .trailing_bytes = 0};

/// One member's snapshots. n1 leads, and n2 is an empty learner. The log's loop is the group's.
struct member {
  explicit member(snapshot_policy policy = every_hundred, node_id self = n1, log_index joined_at = {})
      : world(with_learner(), {.self = self}) {
    world.options.snapshots = policy;
    world.options.raft.joined_at = joined_at;
    world.outside.snapshots.cluster = cluster_id(1);
    REQUIRE(world.disk.make_directory(world.outside.snapshots.directory).has_value());
    snapshots.emplace(turns, world.options, world.outside, world.core, world.soft, world.peers, world.stores,
                      witnesses);
    if (self == n1) world.lead();
    on_loop([this] { snapshots->start(); });
  }
  ~member() {
    on_loop([this] { wal.tasks.cancel(); });
  }

  static roster with_learner() {
    roster r = core_world::alone();
    r.members.learners = {n2};
    return r;
  }
  template <class F>
  void on_loop(F f) {
    wal.loop.post(std::move(f));
    wal.pump();
  }
  /// Applies so many entries. All but the leader's first one are puts.
  void apply(std::size_t entries, std::size_t logged_bytes = 8) {
    wal->submit(storage::test::append(g1, ++writes, 1, logged + 1, entries, logged_bytes));
    logged += entries;
    std::vector<proposal> puts;
    for (std::uint64_t i = 0; i < logged - world.core.last_index().value(); ++i)
      puts.push_back(kv::encode_command(world.arena, kv::put{.key = "key" + std::to_string(i), .value = "value"}));
    REQUIRE(world.core.propose(puts).has_value());
    world.settle();
    on_loop([this] { snapshots->taker().applied(); });
  }
  /// The learner answers a heartbeat, so the core wants to send it a snapshot.
  void send() {
    for (std::uint32_t i = 0; i < world.options.raft.heartbeat_ticks; ++i) world.core.tick();
    world.settle();
    world.core.step(n2, raft::heartbeat_response{.term = term(1)});
    world.settle();
    REQUIRE(is_sending());
    on_loop([this] { snapshots->delegation().start(n2, term(1)); });
  }
  [[nodiscard]] raft::peer_progress learner() const { return world.core.progress().back(); }
  [[nodiscard]] bool is_sending() const { return learner().state == raft::peer_progress::state::snapshot; }
  [[nodiscard]] log_index kept_from() const { return world.core.first_index(); }

  std::uint64_t writes = 0; ///< number of the last write of the log
  std::uint64_t logged = 0; ///< entries
  raft_world world;
  storage::test::running_wal& wal = *world.wal;
  coro::event wake{wal.loop};
  no_fatal fatal;
  turn_context turns{wal.loop,     wake,        wal.tasks,     fatal,          world,         world.ticks,
                     world.stages, world.sinks, world.waiting, world.admitted, world.presence};
  std::vector<node_id> witnesses;
  std::optional<snapshot_service> snapshots;
};

} // namespace

// With a fixed interval, filling a store would cost the square of its size.
TEST_CASE("snapshots: a large state waits for twice its size in the log, or for a third if it grows") {
  const auto entries_between_snapshots = [](std::uint64_t large_state_bytes, std::size_t logged_bytes = 8) {
    member m(
        {.every_entries = 100, .large_state_bytes = large_state_bytes, .trailing_entries = 0, .trailing_bytes = 0});
    m.apply(3000);
    const auto until_next = [&] {
      const log_index before = m.kept_from();
      for (int i = 0; i < 1000 && m.kept_from() == before; ++i) m.apply(100, logged_bytes);
      return m.kept_from() - before;
    };
    until_next();
    return until_next();
  };
  CHECK(entries_between_snapshots(1'000'000) == 100); // the state has about 470,000 bytes
  CHECK(entries_between_snapshots(100'000) > 1000);
  CHECK(entries_between_snapshots(100'000) < 10'000);
  CHECK(entries_between_snapshots(100'000, 2000) >= 400);
}

TEST_CASE("snapshots: one is taken after enough entries, and the log may begin after it") {
  member m;
  m.apply(99);
  CHECK(m.kept_from() == log_index(1));
  m.apply(1);
  CHECK(m.kept_from() == log_index(101));
}

// A node that joined was told who the members are, and not who they were at each earlier index.
TEST_CASE("snapshots: none is taken at an index whose members are unknown") {
  member m(every_hundred, n1, log_index(150));
  m.apply(100);
  CHECK(m.kept_from() == log_index(1));
  m.apply(50);
  CHECK(m.kept_from() == log_index(151));
}

// Everything between two members: the receiver's core decides, and its state takes over when its log knows of it.
TEST_CASE("snapshots: a member gets the leader's, and its state takes over") {
  member leader;
  leader.apply(100);
  member follower({}, n2);
  follower.world.peers[n1] = {.up = true};
  leader.world.peers[n2] = {.up = true};
  leader.send();
  const auto exchange = [&] {
    for (wire::snapshot_chunk& c : leader.world.transport.take<wire::snapshot_chunk>())
      follower.on_loop([&] { follower.snapshots->installer().take(n1, std::move(c)); });
    for (const wire::snapshot_credit& c : follower.world.transport.take<wire::snapshot_credit>())
      leader.on_loop([&] { leader.snapshots->sender().take(n2, c); });
  };
  for (int i = 0; i < 100; ++i) exchange();
  raft::ready output;
  follower.world.core.take(output);
  REQUIRE(output.install);
  CHECK(output.install->index == log_index(100));

  std::optional<applier::state> state;
  follower.on_loop([&] {
    follower.snapshots->installer().install(5, *output.install);
    CHECK_FALSE(follower.snapshots->installer().take_installed(4)); // the log does not know of it yet
    state = follower.snapshots->installer().take_installed(5);
    REQUIRE(state);
    follower.snapshots->replace(std::move(*state));
    follower.snapshots->replaced();
  });
  CHECK(follower.world.state.applied() == log_index(100));
  CHECK(follower.world.state.is_loading());
  CHECK(follower.world.queues.memory().is_loading());
  CHECK_FALSE(leader.is_sending());

  follower.on_loop([&] {
    follower.snapshots->replace(follower.snapshots->installer().take_installed(5).value());
    follower.snapshots->replaced();
  });
  exchange();
  CHECK_FALSE(follower.world.queues.memory().is_loading());
  CHECK(follower.world.state.store().range({.key = "k", .range_end = "l"})->kvs.size() == 99);
  CHECK_FALSE(leader.is_sending());
  CHECK(leader.learner().next == log_index(101));
}

TEST_CASE("snapshots: a corrupt state is neither taken nor sent") {
  member m;
  m.apply(100);
  m.world.admitted.set_corrupt("it differs");
  m.on_loop([&] { m.snapshots->state_lost("it differs"); });
  m.apply(200);
  CHECK(m.kept_from() == log_index(101));
  m.send();
  CHECK_FALSE(m.is_sending());
  CHECK(m.learner().next == log_index(1));
  CHECK(m.world.transport.take<wire::snapshot_chunk>().empty());
}

} // namespace quorumd::node::test::snapshot_service_test
