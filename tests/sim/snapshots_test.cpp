#include "daemon/node/control/control_plane.hpp"
#include "daemon/node/group/group.hpp"
#include "tests/sim/snapshot_world.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

// Whole nodes on virtual time: slow snapshots, because the snapshot workers need time for every byte.
namespace quorumd::sim {
namespace {

/// A follower received a complete snapshot while the others took a newer one. Its log needs so long to record the
/// snapshot that the leader hears nothing else from it. The leader's log would start after the newer snapshot.
node_id one_has_a_snapshot(world& w, coro::duration log_takes) {
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  REQUIRE(arrived(w, behind, 1));
  w.cluster().the_process(behind).set_snapshot_worker({.per_mib = 15s});
  const std::uint64_t taken = w.counts()[counter::snapshots_taken];
  w.write(45);
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_taken] == taken + 2; }, 300s));
  REQUIRE(files_of(w, behind, ".snap").empty());
  w.cluster().the_process(behind).set_log_worker({.least = log_takes, .most = log_takes});
  REQUIRE(w.until([&] { return !files_of(w, behind, ".snap").empty(); }, 1000s));
  return behind;
}

} // namespace

// A receiver that is silent for twenty seconds is given up. Time for reading the file must not count as silence.
TEST_CASE("a snapshot is sent although reading it takes a minute on either side") {
  world w(slow_snapshots());
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  CHECK(w.until([&] { return w.caught_up(behind); }, 400s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
}

// One worker serves all transfers, and also takes snapshots.
TEST_CASE("a job for a snapshot moves at most one slice of a large state") {
  world w(slow_snapshots());
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  w.go_on(400s);
  for (const node_id id : w.cluster().ids())
    CHECK(w.cluster().the_process(id).snapshot_worker().most_bytes() < 5 * mebibyte);
}

// Disks may be arbitrarily slow, so a busy node reports that it is working.
TEST_CASE("a snapshot is sent to a node that needs half a minute for a slice, during writes and other snapshots") {
  world w(slow_snapshots());
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  REQUIRE(arrived(w, behind, 1));
  w.cluster().the_process(behind).set_snapshot_worker({.per_mib = 8s});
  const std::uint64_t taken = w.counts()[counter::snapshots_taken];
  w.write(45);
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_taken] > taken; }, 300s));
  CHECK(w.counts()[counter::snapshots_installed] == 0);
  // The log was kept for the node meanwhile, so it needs no second snapshot.
  CHECK(w.until([&] { return w.caught_up(behind); }, 600s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
  CHECK(w.counts()[counter::snapshots_broken] == 0);
}

// After a broken stream, only the data under way is lost. After a power failure, the received file may be lost too.
TEST_CASE("a transfer continues after its stream breaks, and succeeds although the receiver crashes during its check") {
  world w(slow_snapshots());
  const node_id behind = w.follower();
  const node_id leader = w.cluster().leader();
  w.leave_behind(behind, 48);
  const std::uint64_t before = w.cluster().disk(leader).moved_bytes();
  w.cluster().heal();
  REQUIRE(arrived(w, behind, 6 * mebibyte));
  w.cluster().network().cut(leader.value(), behind.value());
  REQUIRE(arrived(w, behind, bytes_of(w, leader, ".snap")));
  // Otherwise more than half of the snapshot would have been sent twice.
  CHECK(w.cluster().disk(leader).moved_bytes() - before < 13 * mebibyte);
  w.go_on(15s); // the receiver checks the file
  CHECK(w.counts()[counter::snapshots_installed] == 0);
  w.cluster().crash(behind, false, 1s, "the test");
  CHECK(w.until([&] { return w.caught_up(behind); }, 400s));
  CHECK(w.cluster().leader() == leader);
  CHECK(w.counts()[counter::snapshots_installed] == 1);
  CHECK(w.counts()[counter::snapshots_broken] == 2);
  CHECK(files_of(w, behind, ".part").empty());
}

// The leader's own disk is damaged. The leader reads its file again only after the receiver refuses it.
TEST_CASE("a leader with a damaged snapshot takes a new one, even without new writes, and sends it") {
  for (const std::uint64_t offset : {std::uint64_t{20}, std::uint64_t{2} * mebibyte}) {
    CAPTURE(offset);
    world w(slow_snapshots());
    const node_id behind = w.follower();
    w.leave_behind(behind, 48);
    const node_id leader = w.cluster().leader();
    w.go_on(100s);
    const auto snapshots = files_of(w, leader, ".snap");
    REQUIRE(snapshots.size() == 1);
    w.cluster().disk(leader).memory().flip(snapshots.front(), offset);
    const std::uint64_t taken = w.counts()[counter::snapshots_taken];
    w.cluster().heal();
    CHECK(w.until([&] { return w.caught_up(behind); }, 600s));
    CHECK(w.counts()[counter::snapshots_taken] == taken + 1);
    CHECK(w.cluster().the_process(leader).snapshot_worker().most_bytes() < 5 * mebibyte);
    CHECK(w.counts()[counter::snapshots_installed] == 1);
    CHECK(files_of(w, behind, ".part").empty());
  }
}

// Each follower has its own transfer, and the transfers share the worker.
TEST_CASE("two followers get the same snapshot at the same time") {
  plan p = slow_snapshots();
  p.nodes = 5;
  world w(std::move(p));
  const node_id first = w.follower();
  const node_id second(first.value() % 5 + 1);
  const log_index last = w.core(second).last_index();
  w.cluster().crash(second, false, 10'000h, "the test");
  w.leave_behind(first, 48);
  REQUIRE(w.core(w.cluster().leader()).first_index() > last.next());
  w.cluster().heal();
  CHECK(w.until([&] { return w.caught_up(first) && w.caught_up(second); }, 600s));
  CHECK(w.counts()[counter::snapshots_installed] == 2);
  CHECK(w.counts()[counter::snapshots_broken] == 0);
}

// No node will send the rest of the snapshot.
TEST_CASE("a partly received snapshot is removed when the log reaches its index") {
  plan p = slow_snapshots();
  p.group.snapshots.trailing_entries = 1000;
  world w(std::move(p));
  const node_id behind = w.follower();
  const std::string left = "/data/snapshots/0000000000000001-0000000000000009-0000000000000001.part";
  w.cluster().crash(behind, false, 10'000h, "the test");
  w.go_on(1s);
  w.cluster().disk(behind).memory().set_contents(left, std::vector<std::byte>(1000));
  w.cluster().heal();
  REQUIRE(w.until([&] { return w.caught_up(behind); }, 60s));
  CHECK(w.core(behind).commit() < log_index(9));
  w.go_on(1s);
  CHECK(files_of(w, behind, ".part").size() == 1);
  w.write(10);
  w.go_on(1s);
  CHECK(files_of(w, behind, ".part").empty());
}

// A node that stops while it builds a state leaves files that the next start accepts.
TEST_CASE("a node that stops while it checks a snapshot continues after its restart") {
  world w(slow_snapshots());
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  REQUIRE(arrived(w, behind, bytes_of(w, w.cluster().leader(), ".snap")));
  w.go_on(15s);
  w.cluster().stop(behind, 1s, 1s);
  CHECK(w.until([&] { return w.counts()[counter::restarts] == 2; }, 60s));
  CHECK(bytes_of(w, behind, ".part") == bytes_of(w, w.cluster().leader(), ".snap"));
  CHECK(w.until([&] { return w.caught_up(behind); }, 400s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
}

TEST_CASE("a member that crashes with a snapshot ahead of its log starts after that snapshot") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 5ms;
  world w(p);
  const node_id slow = w.follower();
  w.write(25);
  w.go_on(1s);
  w.cluster().the_process(slow).set_log_worker({.least = 60s, .most = 60s});
  w.write(20);
  REQUIRE(w.until([&] { return !files_of(w, slow, ".snap").empty(); }, 10s));
  w.go_on(1s);
  const log_index durable = w.core(slow).persisted_index();
  REQUIRE(durable < log_index(p.group.snapshots.every_entries));
  w.cluster().crash(slow, false, 1s, "the test");
  REQUIRE(w.until([&] { return w.counts()[counter::restarts] == 1 && w.caught_up(slow); }, 120s));
  CHECK(w.core(slow).first_index() > durable.next());
  CHECK(w.counts()[counter::snapshots_installed] == 0);
}

// A full member has no room for a snapshot of all keys. After their deletion there is room, but not for long: the
// leader soon accepts puts again, and the log needs the space. So the member must not wait until its next regular
// attempt.
TEST_CASE("a full member takes its snapshot as soon as its state is small") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 5ms;
  p.wal.reserve_bytes = 4 * mebibyte;
  p.group.snapshots.every_entries = 1'000'000;
  p.group.snapshots.retry_after = 10h;
  world w(p);
  const node_id full = w.follower();
  node::keyspace& keys = w.cluster().the_node(full).the_keyspace();
  const auto accepting = [&] { return keys.cluster().own_status().accepting; };
  w.write(8);
  w.go_on(1s);
  sim_disk& disk = w.cluster().disk(full);
  disk.set_capacity(disk.used_bytes() + 10 * mebibyte);
  while (accepting()) w.write(1);
  w.go_on(10s);
  REQUIRE_FALSE(accepting());
  REQUIRE(files_of(w, full, ".snap").empty());
  w.add(kv::command(kv::delete_range{.key = "k", .range_end = "l"}));
  w.submit();
  w.go_on(1s);
  w.add(kv::command(kv::compact{keys.store().current()}));
  w.submit();
  CHECK(w.until(accepting, 5s));
  CHECK(w.failures() == 0);
}

TEST_CASE("a large state gets its snapshot if the last entries become durable after they were applied") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 5ms;
  p.group.snapshots.large_state_bytes = 0;
  world w(p);
  const node_id slow = w.follower();
  w.go_on(1s);
  w.cluster().slow_disk_for_good(slow, 2s);
  for (std::uint64_t n = 0; n != p.group.snapshots.every_entries; ++n)
    w.add(kv::put{.key = "k", .value = testing::noise(4096, n), .lease = {}});
  w.submit();
  CHECK(w.until([&] { return w.core(slow).first_index() > log_index(1); }, 60s));
}

// A receiver may be arbitrarily slow, and the log is kept for it meanwhile. The limit is the growth between three
// snapshots, so that the next snapshot alone does not make the transfer useless.
TEST_CASE("the log that is kept for a slow transfer is limited") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 50ms;
  p.group.snapshots.every_bytes = 8 * mebibyte;
  world w(p);
  const node_id behind = w.follower();
  const node_id leader = w.cluster().leader();
  w.leave_behind(behind, 48);
  w.cluster().heal();
  REQUIRE(arrived(w, behind, 1));
  w.cluster().the_process(behind).set_snapshot_worker({.per_mib = 100s});
  const log_index held = w.core(leader).first_index();
  const std::uint64_t taken = w.counts()[counter::snapshots_taken];
  w.write(44); // eleven mebibytes: the next snapshot is due
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_taken] > taken; }, 100s));
  w.go_on(5s);
  CHECK(w.core(leader).first_index() == held); // otherwise the follower would also need the next snapshot
  w.write(80);
  CHECK(w.until([&] { return w.core(leader).first_index() > held; }, 100s));
  CHECK(w.counts()[counter::snapshots_installed] == 0);
  w.cluster().the_process(behind).set_snapshot_worker({.per_mib = 50ms});
  CHECK(w.until([&] { return w.caught_up(behind); }, 3000s));
}

// Otherwise the follower would need another snapshot at once, and then one more.
TEST_CASE("the log after a sent snapshot is kept until the follower has caught up") {
  for (const bool delegate : {false, true}) {
    CAPTURE(delegate);
    plan p = slow_snapshots();
    p.group.transfers.delegate = delegate;
    world w(std::move(p));
    const node_id behind = one_has_a_snapshot(w, 5s);
    const log_index held = w.core(w.cluster().leader()).first_index();
    CHECK(w.until([&] { return w.caught_up(behind); }, 600s));
    CHECK(w.counts()[counter::snapshots_installed] == 1);
    CHECK(w.counts()[counter::snapshots_delegated] == (delegate ? 1 : 0));
    // The log is kept no longer than that.
    w.cluster().the_process(behind).set_log_worker({});
    CHECK(w.until([&] { return w.core(w.cluster().leader()).first_index() >= held + 40; }, 15s));
  }
}

// The leader cannot know whether the follower will return.
TEST_CASE("the log after a sent snapshot is kept for a while if the follower disappears") {
  for (const bool delegate : {false, true}) {
    CAPTURE(delegate);
    plan p = slow_snapshots();
    p.group.transfers.delegate = delegate;
    world w(std::move(p));
    const node_id behind = one_has_a_snapshot(w, 1000s);
    const node_id leader = w.cluster().leader();
    const log_index held = w.core(leader).first_index();
    w.go_on(1s);
    w.cluster().crash(behind, false, 10'000h, "the test");
    w.go_on(15s);
    CHECK(w.core(leader).first_index() == held);
    CHECK(w.until([&] { return w.core(leader).first_index() > held; }, 10s));
  }
}

// The limit is the same as for a transfer.
TEST_CASE("the log that is kept for a follower with a snapshot that does not catch up is limited") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 50ms;
  p.group.snapshots.every_bytes = 12 * mebibyte;
  world w(std::move(p));
  const node_id behind = one_has_a_snapshot(w, 1000s);
  const node_id leader = w.cluster().leader();
  const log_index held = w.core(leader).first_index();
  const coro::time_point since = w.clock().now();
  w.go_on(1s);
  CHECK(w.core(leader).first_index() == held);
  w.write(80);
  CHECK(w.until([&] { return w.core(leader).first_index() > held; }, 10s));
  CHECK(w.clock().now() - since < 15s); // otherwise the waiting time was the reason
  CHECK_FALSE(w.caught_up(behind));
}

// The log may be kept for a shorter time than each transfer takes. Without a limit, transfers would follow one another
// for ever.
TEST_CASE("a follower whose transfers take longer than two snapshot intervals catches up eventually") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 50ms;
  p.group.snapshots.every_bytes = 2 * mebibyte;
  world w(std::move(p));
  const node_id behind = w.follower();
  w.leave_behind(behind, 48);
  w.go_on(10s); // a snapshot has most of the state
  w.cluster().heal();
  REQUIRE(w.until([&] { return w.cluster().up(behind); }, 10s));
  w.cluster().the_process(behind).set_snapshot_worker({.per_mib = 1s}); // for each of three passes
  for (int values = 0; values < 300 && !w.caught_up(behind); ++values) {
    w.write(1);
    w.go_on(w.counts()[counter::snapshots_installed] == 0 ? 1s : 2s); // the next snapshot is larger
  }
  CHECK(w.caught_up(behind));
  CHECK(w.counts()[counter::snapshots_installed] > 1); // the first one was useless
}

// The rate limits the bytes that are written in a second.
TEST_CASE("a snapshot is not written faster than its rate") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 0s;
  p.group.snapshots.rate = mebibyte;
  world w(p);
  w.write(40); // ten mebibytes, and a snapshot is due
  const coro::time_point due = w.clock().now();
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_taken] != 0; }, 60s));
  CHECK(w.clock().now() - due > 8s);
  CHECK(w.clock().now() - due < 15s);
}

// If the log grows faster than a snapshot at its rate, log and history would grow for ever. So the rate is lifted once
// two more snapshots are due.
TEST_CASE("the rate is lifted for a snapshot that takes too long") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 0s;
  p.group.snapshots.every_entries = 1'000'000;
  p.group.snapshots.every_bytes = 4 * mebibyte;
  p.group.snapshots.rate = 16 * 1024; // the existing state takes five minutes
  world w(p);
  w.write(20);
  w.go_on(5s);
  REQUIRE(w.counts()[counter::snapshots_taken] == 0);
  w.write(40); // three times as much log
  CHECK(w.until([&] { return w.counts()[counter::snapshots_taken] != 0; }, 30s));
}

// The members have the same log, but take their snapshots at different positions in it.
TEST_CASE("members take snapshots at different times") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 0s;
  p.staggered = true;
  world w(p);
  for (int i = 0; i < 100; ++i) w.write(1);
  w.go_on(3s);
  const std::string first = files_of(w, node_id(1), ".snap").front();
  const std::string second = files_of(w, node_id(2), ".snap").front();
  const std::string third = files_of(w, node_id(3), ".snap").front();
  CHECK(first != second);
  CHECK(second != third);
  CHECK(first != third);
}

// There are no further writes that could wake the read.
TEST_CASE("a read that waits for entries in a snapshot is answered after its installation") {
  struct reader final : node::reply_sink {
    int answers = 0;
    void wrote(const node::reply_to&, const kv::result<kv::reply>&) override {}
    void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override { ++answers; }
    void failed(const node::reply_to&, node::request_errc, std::string_view) override {}
    void flush() override {}
  } sink;
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 100ms;
  world w(p);
  w.go_on(10s); // the leader's own records about the members are written
  const three_nodes n = nodes_of(w);
  w.leave_behind(n.behind, 48);
  const auto newest = [&] { // the index in the name of the leader's snapshot
    const auto files = files_of(w, n.leader, ".snap");
    if (files.empty()) return std::uint64_t{0};
    return std::uint64_t{std::stoull(files.back().substr(files.back().rfind('/') + 18, 16), nullptr, 16)};
  };
  for (int i = 0; i < 100 && newest() != w.core(n.leader).last_index().value(); ++i) {
    w.write(1);
    w.go_on(5s);
  }
  REQUIRE(newest() == w.core(n.leader).last_index().value());
  w.cluster().heal();
  REQUIRE(w.until([&] { return w.cluster().up(n.behind) && w.core(n.behind).soft().leader; }, 100s));
  std::vector<node::read_request> reads(1);
  reads[0].to = {&sink, 0, 0, 1};
  reads[0].deadline = w.clock().now() + 1h;
  reads[0].leader_by = reads[0].deadline;
  reads[0].range.key = "key0";
  w.cluster().the_node(n.behind).the_group().submit(reads);
  w.go_on(50ms);
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_installed] == 1; }, 600s));
  w.go_on(20ms);
  REQUIRE(w.until([&] { return w.caught_up(n.behind); }, 600s));
  CHECK(w.until([&] { return sink.answers == 1; }, 5s));
}

TEST_CASE("a member that loads a snapshot says so, delays its reads, and does not lead") {
  world w(slow_snapshots());
  const three_nodes n = one_comes_back(w, 48);
  REQUIRE(w.until([&] { return w.is_loading(n.behind); }, 400s));
  const node::keyspace& keys = w.cluster().the_node(n.behind).the_keyspace();
  CHECK(keys.cluster().own_status().loading);
  w.add(kv::range_request{.key = "key0"});
  w.submit_to(n.behind);
  w.go_on(1s);
  w.cluster().crash(n.leader, false, 10'000h, "the test");
  CHECK_FALSE(w.until([&] { return w.all_answered() || w.cluster().leader() == n.behind; }, 10s));
  REQUIRE(w.is_loading(n.behind));
  REQUIRE(w.until([&] { return w.all_answered() && w.caught_up(n.behind); }, 400s));
  CHECK(w.failures() == 0);
  CHECK_FALSE(keys.cluster().own_status().loading);
}

TEST_CASE("a slow snapshot stays within the memory limit while all keys change, and finishes") {
  for (const bool at_leader : {true, false}) {
    CAPTURE(at_leader);
    plan p = slow_snapshots();
    p.group.initial.history_bytes_max = mebibyte;
    p.group.snapshots.every_entries = 90;
    p.snapshot_worker.per_mib = 500ms;
    world w(p);
    const node_id id = at_leader ? w.cluster().leader() : w.follower();
    node::node& n = w.cluster().the_node(id);
    node::memory_budget& memory = n.the_group().queues().memory();
    memory.heap().set_limit(66 * mebibyte); // the capacity is 22 MiB, and spared versions get 14.7 more
    w.write(80);
    std::uint64_t most_spared = 0;
    for (int i = 0; i != 600 && files_of(w, id, ".snap").empty(); ++i, w.go_on(50ms)) {
      const std::string key = "key" + std::to_string(i % 80);
      w.add(kv::put{.key = key, .value = testing::noise(mebibyte / 4, 1000 + i), .lease = {}});
      w.submit();
      REQUIRE(w.until([&] { return w.all_answered(); }, at_leader ? 20s : 1s)); // a follower delays nobody
      REQUIRE(memory.stored_bytes() + memory.spared() < 38 * mebibyte);
      most_spared = std::max(most_spared, memory.spared().load());
    }
    CHECK(files_of(w, id, ".snap").size() == 1); // although the puts never paused
    CHECK(most_spared > 10 * mebibyte);
    CHECK(w.failures() == 0);
    CHECK(w.until([&] { return !files_of(w, id, ".snap").empty() && w.caught_up(id) && !memory.is_full(); }, 200s));
  }
}

} // namespace quorumd::sim
