#include "tests/sim/snapshot_world.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

// Volumes on which the log competes with the next snapshot.
namespace quorumd::sim {
namespace {

constexpr std::size_t volume_value_bytes = 20'000;
constexpr std::size_t volume_keys = 100;
constexpr std::size_t volume_store_bytes = volume_keys * volume_value_bytes;

/// A snapshot takes 1.5 s, in which the clients could fill the volume many times.
plan small_volumes() {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 500ms;
  p.wal.segment_bytes = 131'072;
  p.wal.reserve_bytes = 2 * p.wal.segment_bytes;
  p.group.ahead_bytes_max = p.wal.segment_bytes / 2;
  p.group.raft.inflight_bytes_max = p.wal.segment_bytes;
  p.group.initial.history_bytes_max = mebibyte;
  p.group.snapshots = {};
  return p;
}

/// Puts ten keys from that number on. Returns the time until all are answered.
coro::duration put_ten(world& w, std::size_t first, std::size_t keys = volume_keys) {
  for (std::size_t i = first; i != first + 10; ++i) {
    const std::string key = "key" + std::to_string(i % keys);
    w.add(kv::put{.key = key,
                  .value = testing::noise(volume_value_bytes, kv::hash_of_text(key + std::to_string(first))),
                  .lease = {}});
  }
  const coro::time_point began = w.clock().now();
  REQUIRE(w.until([&] { return bool(w.cluster().leader()); }, 20s));
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, 20s));
  const coro::duration took = w.clock().now() - began;
  w.go_on(10ms); // the leader compacts only a few times a second
  return took;
}

const storage::wal& wal_at(world& w, node_id id) {
  return w.cluster().the_node(id).log();
}

bool all_accept_puts(world& w) {
  return std::ranges::all_of(w.cluster().members(), [&](node_id id) { return wal_at(w, id).accepting_puts(); });
}

/// The member has logged and applied everything, and accepts puts.
bool has_recovered(world& w, node_id id) {
  return w.caught_up(id) && w.core(id).persisted_index() == w.core(id).commit() && wal_at(w, id).accepting_puts();
}

bool is_stuck(world& w, node_id id) {
  return w.cluster().up(id) && wal_at(w, id).waits_for_room();
}

plan long_logs() {
  plan p = small_volumes();
  p.group.snapshots.every_bytes = volume_store_bytes * 5;
  p.group.snapshots.trailing_entries = 0;
  p.snapshot_worker.per_mib = 5ms;
  return p;
}

/// The member needs the leader's snapshot, which does not fit beside its own log.
void return_to_full_volume(world& w, node_id small) {
  for (std::size_t n = 0; n != 4 * volume_keys; n += 10) put_ten(w, n);
  REQUIRE(w.until([&] { return has_recovered(w, small); }, 10s));
  w.cluster().crash(small, false, 10'000h, "the test");
  for (std::size_t n = 0; n != 2 * volume_keys; n += 10) put_ten(w, n);
  sim_disk& disk = w.cluster().disk(small);
  disk.set_capacity(disk.used_bytes() + volume_store_bytes / 2);
  w.cluster().come_back(small);
}

} // namespace

TEST_CASE("keys that are rewritten faster than a snapshot is written slow down, and no volume fills") {
  for (const bool limits_leader : {true, false}) {
    CAPTURE(limits_leader);
    world w(small_volumes());
    for (const node_id id : w.cluster().members())
      if (limits_leader || id != w.cluster().leader())
        w.cluster().disk(id).set_capacity(4 * (volume_store_bytes + mebibyte));
    coro::duration longest{};
    for (std::size_t n = 0; n != 15 * volume_keys; n += 10) longest = std::max(longest, put_ten(w, n));
    CHECK_MESSAGE(w.failures() == 0, w.last_failure());
    CHECK(longest < 3s); // no put waits for two snapshots
    w.go_on(10s);
    for (const node_id id : w.cluster().members()) {
      CHECK(w.caught_up(id));
      CHECK(wal_at(w, id).stats().times_full == 0);
    }
  }
}

TEST_CASE("a store that outgrows its volume is refused while a snapshot still fits, and deletes free it") {
  world w(small_volumes());
  for (const node_id id : w.cluster().members()) w.cluster().disk(id).set_capacity(4 * volume_store_bytes);
  std::size_t n = 0;
  for (; n != 4 * volume_keys && w.failures() < 30; n += 10) put_ten(w, n, SIZE_MAX);
  CHECK(w.last_failure().contains("refuses puts"));
  CHECK(w.answered() > volume_keys * 3 / 2);
  CHECK(w.answered() < volume_keys * 2);

  const std::uint64_t refused = w.failures();
  w.add(kv::delete_range{.key = "key1", .range_end = "key2"});
  REQUIRE(w.until([&] { return bool(w.cluster().leader()); }, 20s));
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered() && all_accept_puts(w); }, 30s));
  put_ten(w, 0);
  CHECK(w.failures() == refused);
}

// The store holds each key once, and the file repeats it for each version.
TEST_CASE("history yields if long keys make its snapshot too large for the volume") {
  plan p = small_volumes();
  p.nodes = 1;
  p.snapshot_worker.per_mib = 5ms;
  p.group.initial.history_bytes_max = 64 * mebibyte;
  p.group.snapshots.every_entries = 515;
  p.group.snapshots.slice_bytes = 65'536; // a block has one version, so compression does not find the repetition
  world w(p);
  const node_id id = w.cluster().leader();
  const std::string key = testing::noise(100'000, 1);
  for (int round = 0; round != 26; ++round) {
    if (round == 25) w.cluster().disk(id).set_capacity(w.cluster().disk(id).used_bytes() + 35 * mebibyte);
    for (int n = 0; n != 20; ++n) w.add(kv::put{.key = key, .value = "v", .lease = {}});
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 20s));
  }
  REQUIRE(w.until([&] { return !wal_at(w, id).accepting_puts(); }, 20s));
  CHECK(w.until([&] { return wal_at(w, id).accepting_puts() && !files_of(w, id, ".snap").empty(); }, 20s));
}

TEST_CASE("long keys hold no put back for long, whatever else the volume holds") {
  for (const std::size_t other_keys : {0U, 50U, 100U})
    for (const std::size_t key_bytes : {500U, 4000U}) {
      CAPTURE(other_keys);
      CAPTURE(key_bytes);
      plan p = small_volumes();
      p.nodes = 1;
      p.snapshot_worker.per_mib = 5ms;
      world w(p);
      const node_id id = w.cluster().leader();
      w.cluster().disk(id).set_capacity(w.cluster().disk(id).used_bytes() + 3 * volume_store_bytes);
      w.cluster().the_node(id).memory().set_volume_capacity(3 * volume_store_bytes / 2 - 3 * p.wal.segment_bytes);
      for (std::size_t n = 0; n != other_keys; n += 10) put_ten(w, n);
      const std::string key(key_bytes, 'k');
      for (int round = 0; round != 600; ++round) {
        for (int n = 0; n != 20; ++n) w.add(kv::put{.key = key, .value = "v", .lease = {}});
        w.submit();
        REQUIRE(w.until([&] { return w.all_answered() && wal_at(w, id).accepting_puts(); }, 20s));
        w.go_on(10ms);
      }
    }
}

// The leader knows nothing of the follower's volume, and sends it more than a snapshot's size at a time. The store
// grows and shrinks in bursts, at times beyond what the volume holds. The follower's log is fast or slow, it crashes,
// and another program comes and goes.
TEST_CASE("a follower on a small volume recovers after any sequence of bursts") {
  constexpr std::uint64_t capacity = 3 * (volume_store_bytes + mebibyte);
  std::uint64_t ahead = 0;
  std::uint64_t dropped = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    plan p = small_volumes();
    p.seed = seed;
    p.snapshot_worker.per_mib = random() % 2 == 0 ? 5ms : 50ms;
    p.group.raft.inflight_bytes_max = capacity / 4; // twice the default's share of the smallest volume
    p.group.snapshots.every_bytes = capacity / 8;
    p.group.snapshots.trailing_bytes = capacity / 32;
    world w(p);
    const node_id small = w.follower();
    sim_disk& disk = w.cluster().disk(small);
    const auto set_log_time = [&](coro::duration takes) {
      if (w.cluster().up(small)) w.cluster().the_process(small).set_log_worker({.least = takes, .most = takes});
    };
    for (int step = 0; step != 6; ++step) {
      disk.set_capacity(random() % 5 == 0 ? disk.used_bytes() : capacity);
      set_log_time(random() % 3 == 0 ? 200ms : 1ms);
      const std::size_t keys = random() % 4 == 0 ? 2 * volume_keys : volume_keys;
      for (std::size_t n = random() % 40; n != 0; --n) {
        const std::uint64_t before = w.counts()[counter::logs_dropped];
        put_ten(w, 10 * n, keys);
        if (w.counts()[counter::logs_dropped] != before && random() % 2 == 0)
          w.cluster().crash_within_write(small, 1 + random() % 8, 100ms);
      }
      if (step == 5 || random() % 2 == 0) w.add(kv::delete_range{.key = "k", .range_end = "l"});
      w.submit();
      w.go_on(300ms);
      if (random() % 4 == 0) w.cluster().crash(small, false, 100ms, "the test");
    }
    disk.set_capacity(capacity);
    set_log_time(1ms);
    // The leader's last snapshot gets the usual size. The follower may drop its files only for a snapshot beyond all
    // entries that it holds, on its volume or in its memory.
    constexpr std::size_t puts_most = (capacity + capacity / 2) / volume_value_bytes;
    for (std::size_t n = 0; n < 2 * volume_keys || (n < puts_most && is_stuck(w, small)); n += 10) {
      put_ten(w, n);
      w.go_on(100ms);
    }
    CHECK(w.until([&] { return has_recovered(w, small); }, 60s));
    ahead += w.counts()[counter::snapshots_ahead];
    dropped += w.counts()[counter::logs_dropped];
  }
  CHECK(ahead != 0);
  CHECK(dropped != 0);
}

TEST_CASE("a follower that crashes after it has dropped its log for a snapshot fetches one at its start") {
  world w(long_logs());
  const node_id small = w.follower();
  return_to_full_volume(w, small);
  REQUIRE(w.until([&] { return w.counts()[counter::logs_dropped] != 0; }, 20s));
  w.cluster().the_process(small).set_snapshot_worker({.per_mib = 100s});
  w.go_on(1s);
  REQUIRE(w.core(small).first_index() > log_index(volume_keys));
  REQUIRE(files_of(w, small, ".snap").empty());
  w.cluster().crash(small, false, 100ms, "the test");
  CHECK(w.until([&] { return w.counts()[counter::restarts] >= 2 && has_recovered(w, small); }, 20s));
}

TEST_CASE("a follower that has dropped its log keeps the room for the next leader's snapshot") {
  world w(long_logs());
  const node_id small = w.follower();
  return_to_full_volume(w, small);
  REQUIRE(w.until([&] { return w.counts()[counter::logs_dropped] != 0; }, 20s));
  w.cluster().crash(w.cluster().leader(), false, 10'000h, "the test");
  const log_index behind = w.core(small).commit();
  CHECK(w.until([&] { return w.core(small).commit() > behind && wal_at(w, small).accepting_puts(); }, 20s));
}

TEST_CASE("a full follower keeps its log if the majority may have only one copy") {
  plan p = long_logs();
  p.nodes = 4;
  p.first_witness = true;
  world w(p);
  const node_id small(w.cluster().leader() == node_id(1) ? 2 : 1);
  return_to_full_volume(w, small);
  w.go_on(20s);
  CHECK_FALSE(wal_at(w, small).accepting_puts());
  CHECK(w.counts()[counter::logs_dropped] == 0);
}

// An earlier version, or another program, has filled the volume.
TEST_CASE("a restarted member drops the entries before its snapshot although no new snapshot fits") {
  plan p = small_volumes();
  p.group.snapshots.every_entries = 3 * volume_keys;
  world w(p);
  const node_id id = w.follower();
  for (std::size_t n = 0; n != 3 * volume_keys + 20; n += 10) put_ten(w, n);
  REQUIRE(w.until([&] { return !files_of(w, id, ".snap").empty(); }, 10s));
  REQUIRE(w.core(id).first_index() == log_index(1));
  w.cluster().crash(id, false, 10'000h, "the test");
  REQUIRE(w.until([&] { return w.cluster().down(id); }, 10s));
  w.cluster().disk(id).set_capacity(w.cluster().disk(id).used_bytes());
  w.cluster().come_back(id);
  REQUIRE(w.until([&] { return w.core(id).first_index() > log_index(1); }, 20s));
  w.go_on(10s);
  CHECK(all_accept_puts(w));
}

} // namespace quorumd::sim
