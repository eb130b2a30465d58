#include "daemon/node/group/group.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/support/noise.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <string>

// Whole nodes on virtual time: slow lines, on which a snapshot takes several election timeouts.
namespace quorumd::sim::narrow_test {
namespace {

using namespace std::chrono_literals;

/// 100 KB a second. An election timeout is at least 0.2 s, and a snapshot of all values takes 1 s.
plan narrow_lines() {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.staggered = false;
  p.network.bytes_a_second = 100'000;
  p.network.write_max = 1000;
  p.network.buffer_bytes = 2048;
  p.transport.unsent_bytes_max = 2048;
  p.transport.block_bytes = 1024;
  p.transport.coalesce_bytes = 1024;
  p.group.raft.election_ticks = 20;
  p.group.raft.heartbeat_ticks = 4;
  p.group.raft.append_bytes_max = 1024;
  p.group.snapshots.every_entries = 40;
  p.group.snapshots.trailing_entries = 0;
  p.group.transfers.chunk_bytes = 1024;
  p.group.transfers.window_bytes = 65536;
  p.group.transfers.delegate = false; // the snapshot shares the line with the leader's heartbeats
  return p;
}

/// Whether a member campaigns while it receives a snapshot from its leader.
bool stands_while_it_receives(bug b = bug::none) {
  const planted_bug planted(b);
  constexpr int values = 200;
  test_cluster w(narrow_lines());
  const node_id behind = w.follower();
  const node_id leader = w.cluster().leader();
  const log_index last = w.core(behind).last_index();
  w.cluster().crash(behind, false, 10'000h, "the test");
  for (int i = 0; i < values; ++i) {
    const std::string key = "key" + std::to_string(i);
    w.add(kv::put{.key = key, .value = testing::noise(500, i), .lease = {}});
  }
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, 60s));
  REQUIRE(w.until([&] { return w.core(leader).first_index() > last.next(); }, 60s));
  w.cluster().come_back(behind);
  REQUIRE(w.until([&] { return w.core(behind).soft().leader == leader; }, 10s));
  const auto stands = [&] { return w.core(behind).soft().role == raft::role::pre_candidate; };
  const auto caught_up = [&] { return w.core(behind).commit() == w.core(leader).commit(); };
  REQUIRE(w.until([&] { return stands() || caught_up(); }, 60s));
  CHECK(w.counts()[counter::snapshots_installed] == (stands() ? 0 : 1));
  return stands();
}

/// Whether a member that was away campaigns while it receives the log, with appends and streams of normal size.
bool stands_while_it_catches_up(bug b = bug::none) {
  const planted_bug planted(b);
  constexpr int values = 200;
  plan p = narrow_lines();
  p.group.snapshots.every_entries = 10 * values;
  p.group.raft.append_bytes_max = raft::options().append_bytes_max;
  p.transport = wire::transport_options();
  test_cluster w(p);
  const node_id behind = w.follower();
  const node_id leader = w.cluster().leader();
  w.cluster().crash(behind, false, 10'000h, "the test");
  for (int i = 0; i < values; ++i) {
    w.add(kv::put{.key = "key", .value = testing::noise(500, i), .lease = {}});
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 60s));
  }
  REQUIRE(w.cluster().leader() == leader);
  w.cluster().come_back(behind);
  REQUIRE(w.until([&] { return w.core(behind).soft().leader == leader; }, 10s));
  const auto stands = [&] { return w.core(behind).soft().role == raft::role::pre_candidate; };
  const auto caught_up = [&] { return w.core(behind).commit() == w.core(leader).commit(); };
  REQUIRE(w.until([&] { return stands() || caught_up(); }, 60s));
  CHECK(w.counts()[counter::snapshots_installed] == 0);
  return stands();
}

} // namespace

// Heartbeats overtake waiting data: see wire/outbound_queue.hpp.
TEST_CASE("a member with a full disk gets a snapshot ever more rarely, and catches up once it has space") {
  plan p = narrow_lines();
  p.group.transfers.delegate = true;
  p.wal.segment_bytes = p.wal.reserve_bytes = 16384; // otherwise the log makes room
  test_cluster w(p);
  const node_id behind = w.follower();
  const node_id leader = w.cluster().leader();
  w.go_on(1s);
  w.cluster().crash(behind, false, 10s, "the test");
  for (int i = 0; i < 100; ++i) w.add(kv::put{.key = "key", .value = testing::noise(3000, i), .lease = {}});
  w.submit();
  w.cluster().fill_disk(behind, 70s);
  w.go_on(69s);
  CHECK(w.counts()[counter::snapshots_installed] == 0);
  CHECK(w.counts()[counter::snapshots_broken] >= 5);
  CHECK(w.counts()[counter::snapshots_broken] <= 26);
  CHECK(w.until([&] { return w.core(behind).commit() == w.core(leader).commit(); }, 30s));
}

TEST_CASE("a member hears its leader while it receives a snapshot on a slow line") {
  CHECK_FALSE(stands_while_it_receives());
}

TEST_CASE("mutant: a member that heard nothing while it receives a snapshot on a slow line would campaign") {
  CHECK(stands_while_it_receives(bug::bulk_first));
}

// An append of 100 KB takes a second. It is split, and heartbeats are sent between the pieces.
TEST_CASE("a member hears its leader while it receives a large append on a slow line") {
  CHECK_FALSE(stands_while_it_catches_up());
}

TEST_CASE("mutant: a member that heard nothing while it receives a large append on a slow line would campaign") {
  CHECK(stands_while_it_catches_up(bug::whole_frames));
}

} // namespace quorumd::sim::narrow_test
