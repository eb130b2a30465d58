#include "daemon/node/group/group.hpp"
#include "tests/sim/snapshot_world.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>

// Whole nodes on virtual time: blocks that a member has from other snapshots are not sent again.
namespace quorumd::sim {
namespace {

/// The members take their snapshots at different indexes.
plan others_differ() {
  plan p = slow_snapshots();
  p.staggered = true;
  return p;
}

/// 48 values were written while a follower was away. The leader fails for good after it has sent half of them.
three_nodes lose_the_leader_halfway(world& w) {
  const three_nodes n = nodes_of(w);
  const log_index last = w.core(n.behind).last_index();
  w.cluster().crash(n.behind, false, 10'000h, "the test");
  for (int i = 0; i < 48; ++i) w.write(1); // one by one, otherwise all snapshots would have the same index
  const auto shortened = [&](node_id id) { return w.core(id).first_index() > last.next(); };
  REQUIRE(w.until([&] { return shortened(n.leader) && shortened(n.other); }, 1000s));
  REQUIRE(files_of(w, n.leader, ".snap") != files_of(w, n.other, ".snap"));
  w.cluster().heal();
  REQUIRE(arrived(w, n.behind, 6 * mebibyte));
  w.cluster().crash(n.leader, false, 10'000h, "the test");
  return n;
}

} // namespace

// No two members have the same snapshot, but blocks of one can be used for another.
TEST_CASE("another sender continues a broken transfer with a snapshot of another index") {
  world w(others_differ());
  const three_nodes n = lose_the_leader_halfway(w);
  REQUIRE(w.until([&] { return w.caught_up(n.behind); }, 600s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
  const node::snapshot_traffic& sent = sent_by(w, n.other);
  const std::uint64_t whole = bytes_of(w, n.other, ".snap");
  CHECK(sent.known_bytes > 5 * mebibyte);
  CHECK(sent.file_bytes < whole - 5 * mebibyte);
  CHECK(sent.file_bytes + sent.known_bytes == whole);
}

// The member was away for a short time only.
TEST_CASE("a member that needs a snapshot gets only the blocks that its last one lacks") {
  world w(others_differ());
  const three_nodes n = nodes_of(w);
  w.write(50);
  REQUIRE(w.until([&] { return !files_of(w, n.behind, ".snap").empty(); }, 300s));
  const std::uint64_t own = bytes_of(w, n.behind, ".snap");
  w.leave_behind(n.behind, 48);
  w.cluster().heal();
  REQUIRE(w.until([&] { return w.caught_up(n.behind); }, 600s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
  CHECK(sent_by(w, n.leader).known_bytes > own - 2 * mebibyte);
}

// The blocks on the member's disk may have changed. Then the transfer is refused, and the next one does not use them.
TEST_CASE("after a failed transfer, the next snapshot is sent completely") {
  world w(others_differ());
  const three_nodes n = nodes_of(w);
  w.write(50);
  REQUIRE(w.until([&] { return !files_of(w, n.behind, ".snap").empty(); }, 300s));
  w.leave_behind(n.behind, 48);
  w.cluster().heal();
  REQUIRE(arrived(w, n.behind, 1));
  w.cluster().disk(n.behind).memory().flip(files_of(w, n.behind, ".snap").front(), 8 * mebibyte);
  const node::snapshot_traffic& sent = sent_by(w, n.leader);
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_broken] == 1; }, 300s));
  const node::snapshot_traffic before = sent;
  CHECK(before.known_bytes != 0);
  REQUIRE(w.until([&] { return w.caught_up(n.behind); }, 600s));
  CHECK(w.counts()[counter::snapshots_installed] == 1);
  CHECK(sent.known_bytes == before.known_bytes);
  CHECK(sent.file_bytes - before.file_bytes == bytes_of(w, n.leader, ".snap"));
}

} // namespace quorumd::sim
