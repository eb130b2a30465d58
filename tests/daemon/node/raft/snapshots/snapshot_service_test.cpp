#include "daemon/node/raft/snapshots/snapshot_service.hpp"

#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node::test {
namespace {

using namespace std::chrono_literals;

/// Another consensus core than Raft's: everything that is applied is committed and durable.
struct plain_consensus final : consensus_view {
  explicit plain_consensus(const applier& a)
      : state(a) {}

  [[nodiscard]] log_index commit() const override { return state.applied(); }
  [[nodiscard]] log_index last_index() const override { return state.applied(); }
  [[nodiscard]] log_index first_index() const override { return kept_from; }
  [[nodiscard]] log_index persisted_index() const override { return state.applied(); }
  [[nodiscard]] term current_term() const override { return term(1); }
  [[nodiscard]] node_id leader() const override { return leads; }
  [[nodiscard]] std::vector<follower> followers() const override { return others; }
  [[nodiscard]] bool knows_members_at(log_index index) const override { return index >= joined_at; }
  [[nodiscard]] snapshot_mark mark_at(log_index index) const override {
    return {.index = index, .term = term(1), .members = {.voters = {n1, n2}}};
  }
  void compacted(const snapshot_mark&, log_index keep_from) override { kept_from = keep_from; }
  void snapshot_sent(node_id to, bool success, log_index) override { sent.emplace_back(to, success); }
  void snapshot_received(node_id, term, const snapshot_mark& mark) override { received = mark; }

  const applier& state;
  log_index kept_from{1};
  log_index joined_at;
  node_id leads = n1;
  std::vector<follower> others;
  std::vector<std::pair<node_id, bool>> sent;
  std::optional<snapshot_mark> received;
};

struct no_fatal final : coro::fatal_hook {
  void fatal(coro::fatal_cause, const std::string& reason) override { FAIL(reason); }
};

/// One member's snapshots. The log's loop is the group's.
struct member {
  explicit member(snapshot_policy policy = {.every_entries = 100, .trailing_entries = 0, .trailing_bytes = 0})
      : snapshots(policy, {.place = place,
                           .loop = wal->loop,
                           .worker = worker,
                           .tasks = wal->tasks,
                           .consensus = consensus,
                           .state = world.state,
                           .queues = world.queues,
                           .wal = **wal,
                           .transport = transport,
                           .observer = world,
                           .fatal = fatal,
                           .wake = wake,
                           .peers = peers,
                           .witnesses = witnesses,
                           .corrupt = corrupt,
                           .transfers = {},
                           .store = {},
                           .slices = slices,
                           .sent = sent}) {
    REQUIRE(files.make_directory(place.directory).has_value());
    on_loop([this] { snapshots.start(); });
  }
  ~member() {
    on_loop([this] { wal->tasks.cancel(); });
  }

  template <class F>
  void on_loop(F f) {
    wal->loop.post(std::move(f));
    pump();
  }
  void pump() {
    do wal->pump();
    while (worker.run_one());
  }
  void apply(int puts) {
    (*wal)->submit(
        storage::test::append(g1, ++writes, 1, world.state.applied().value() + 1, static_cast<std::size_t>(puts), 8));
    for (int i = 0; i < puts; ++i) world.apply(kv::put{.key = "key" + std::to_string(i), .value = "value"});
    on_loop([this] { snapshots.applied(); });
  }

  std::uint64_t writes = 0; ///< number of the last write of the log
  testing::memory_files files;
  std::unique_ptr<storage::test::running_wal> wal = storage::test::start_wal(files, 1);
  storage::test::queue_worker worker;
  state_world world;
  plain_consensus consensus{world.state};
  fake_transport transport;
  no_fatal fatal;
  coro::event wake{wal->loop};
  peer_map peers;
  std::vector<node_id> witnesses;
  std::string corrupt;
  metrics::histogram slices;
  snapshot_traffic sent;
  snapshot_place place{.files = files, .directory = "/data/snapshots", .cluster = cluster_id(1), .group = g1};
  snapshot_service snapshots;
};

} // namespace

// With a fixed interval, filling a store would cost the square of its size.
TEST_CASE("snapshots: a large state waits for a third of its size in the log") {
  const auto entries_between_snapshots = [](std::uint64_t large_state_bytes) {
    member m(
        {.every_entries = 100, .large_state_bytes = large_state_bytes, .trailing_entries = 0, .trailing_bytes = 0});
    m.apply(3000);
    const auto until_next = [&] {
      const log_index before = m.consensus.kept_from;
      for (int i = 0; i < 1000 && m.consensus.kept_from == before; ++i) m.apply(100);
      return m.consensus.kept_from - before;
    };
    until_next();
    return until_next();
  };
  CHECK(entries_between_snapshots(1'000'000) == 100); // the state has about 470,000 bytes
  CHECK(entries_between_snapshots(100'000) > 1000);
}

TEST_CASE("snapshots: one is taken after enough entries, and the log may begin after it") {
  member m;
  m.apply(99);
  CHECK(m.consensus.kept_from == log_index(1));
  m.apply(1);
  CHECK(m.consensus.kept_from == log_index(101));
}

// A node that joined was told who the members are, and not who they were at each earlier index.
TEST_CASE("snapshots: none is taken at an index whose members are unknown") {
  member m;
  m.consensus.joined_at = log_index(150);
  m.apply(100);
  CHECK(m.consensus.kept_from == log_index(1));
  m.apply(50);
  CHECK(m.consensus.kept_from == log_index(151));
}

// Everything between two members: the receiver's core decides, and its state takes over when its log knows of it.
TEST_CASE("snapshots: a member gets the leader's, and its state takes over") {
  member leader;
  leader.apply(100);
  member follower;
  follower.consensus.leads = n1;
  follower.peers[n1] = {.up = true};
  leader.peers[n2] = {.up = true};
  leader.on_loop([&] { leader.snapshots.send(n2, term(1)); });
  for (int i = 0; i < 100 && leader.consensus.sent.empty(); ++i) {
    for (wire::snapshot_chunk& c : leader.transport.take<wire::snapshot_chunk>())
      follower.on_loop([&] { follower.snapshots.take(n1, std::move(c)); });
    for (const wire::snapshot_credit& c : follower.transport.take<wire::snapshot_credit>())
      leader.on_loop([&] { leader.snapshots.take(n2, c, term(1)); });
  }
  CHECK(leader.consensus.sent == std::vector<std::pair<node_id, bool>>{{n2, true}});
  REQUIRE(follower.consensus.received);
  CHECK(follower.consensus.received->index == log_index(100));

  std::optional<applier::state> state;
  follower.on_loop([&] {
    follower.snapshots.install(5, *follower.consensus.received);
    CHECK_FALSE(follower.snapshots.take_installed(4)); // the log does not know of it yet
    state = follower.snapshots.take_installed(5);
    REQUIRE(state);
    follower.snapshots.replace(std::move(*state));
    follower.snapshots.replaced();
  });
  CHECK(follower.world.state.applied() == log_index(100));
  CHECK(follower.world.state.store().keys() == 100);
}

TEST_CASE("snapshots: a corrupt state is neither taken nor sent") {
  member m;
  m.apply(100);
  m.corrupt = "it differs";
  m.on_loop([&] { m.snapshots.state_lost(m.corrupt); });
  m.apply(200);
  CHECK(m.consensus.kept_from == log_index(101));
  m.on_loop([&] { m.snapshots.send(n2, term(1)); });
  CHECK(m.consensus.sent == std::vector<std::pair<node_id, bool>>{{n2, false}});
  CHECK(m.transport.take<wire::snapshot_chunk>().empty());
}

} // namespace quorumd::node::test
