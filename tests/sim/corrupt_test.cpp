#include "consensus/storage/data_directory.hpp"
#include "daemon/node/group/group.hpp"
#include "tests/sim/snapshot_world.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Whole nodes on virtual time: which members are found corrupt, and what those may still do. All states are equal; the
// test changes the hashes that members hear from each other.
namespace quorumd::sim::corrupt_test {
namespace {

using namespace std::chrono_literals;
using client::member_action;

/// Answers the node's open comparison before the other members do, with different states.
void answer_falsely(test_cluster& w, node_id at, const std::vector<node_id>& others) {
  constexpr std::uint64_t rounds_max = 1000; // comparisons by the node
  node::node& asked = w.cluster().the_node(at);
  for (const node_id id : others) {
    client::status_row row = w.cluster().the_node(id).the_keyspace().cluster().own_status();
    for (client::state_mark& m : row.marks) ++m.hash;
    node::peer_event e{.from = id, .messages = {}, .hold = {}};
    for (std::uint64_t n = 1; n <= rounds_max; ++n)
      e.messages.emplace_back(wire::status_answer{.id = n, .row = client::encode_status(row)});
    asked.the_group().deliver(std::move(e));
  }
}

/// Lets other members seem to have different states at each node's next comparison, in whichever order the nodes
/// compare. Returns once the comparisons were made.
void seem_diverged(test_cluster& w, const std::map<node_id, std::vector<node_id>>& others_at) {
  const auto asks = [&w](const auto& each) { return w.cluster().the_node(each.first).the_raft().members().asked(); };
  const auto none_asks = [&] { return std::ranges::none_of(others_at, asks); };
  REQUIRE(w.until(none_asks, 1s));
  for (auto left = others_at; !left.empty();) {
    REQUIRE(w.until([&] { return std::ranges::any_of(left, asks); }, 100s));
    const auto next = std::ranges::find_if(left, asks);
    answer_falsely(w, next->first, next->second);
    left.erase(next);
  }
  REQUIRE(w.until(none_asks, 1s));
}

void seem_diverged(test_cluster& w, node_id at, const std::vector<node_id>& others) {
  seem_diverged(w, {{at, others}});
}

plan compared() {
  plan p;
  p.seed = 1;
  p.spares = 2;
  p.group.consistency.every = 10s;
  p.false_rows = true;
  return p;
}

node::keyspace& keyspace_of(test_cluster& w, node_id id) {
  return w.cluster().the_node(id).the_keyspace();
}

/// Changes the members through the leader.
void change(test_cluster& w, client::member_change c) {
  std::optional<node::member_answer> answer;
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& space) {
    space.cluster().administration().members->change(c, node::at_follower::forward, {}, space.now() + 5s,
                                                     [&](const node::member_answer& a) { answer = a; });
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 10s));
  REQUIRE_MESSAGE(answer->error == node::request_errc::none, answer->text);
}

client::member_spec spec(std::uint64_t number, bool witness) {
  const std::string name = name_of(node_id(number));
  return {.name = name, .address = address_of(node_id(number)), .new_name = {}, .witness = witness};
}

/// One member seems to differ to each of the two others, and they to it. So only that member is corrupt.
void check_one_differs(test_cluster& w) {
  const node_id odd = w.follower();
  const node_id leader = w.cluster().leader();
  const node_id third(6 - odd.value() - leader.value());
  w.go_on(2s);
  seem_diverged(w, leader, {odd});
  CHECK_MESSAGE(keyspace_of(w, leader).corrupt().empty(), keyspace_of(w, leader).corrupt());
  CHECK(keyspace_of(w, leader).cluster().corrupt_members().contains(odd));
  CHECK(keyspace_of(w, leader).cluster().corrupt_members().size() == 1);
  seem_diverged(w, third, {odd});
  CHECK_MESSAGE(keyspace_of(w, third).corrupt().empty(), keyspace_of(w, third).corrupt());
  seem_diverged(w, odd, {leader, third});
  CHECK_FALSE(keyspace_of(w, odd).corrupt().empty());
  w.add(kv::put{.key = "still", .value = "here", .lease = {}});
  w.submit();
  CHECK(w.until([&] { return w.all_answered(); }, 5s));
  CHECK(w.failures() == 0);
}

} // namespace

// A corrupt member never becomes leader. The leader prefers the first of two followers with equal logs, so that one is
// corrupt here.
TEST_CASE("a leader that stops hands over to a sound member, although another one is corrupt") {
  for (const bool known : {false, true}) { // whether the leader knows it
    CAPTURE(known);
    test_cluster w(compared());
    w.go_on(2s);
    const node_id leader = w.cluster().leader();
    const node_id odd(leader.value() == 1 ? 2 : 1);
    const node_id third(6 - odd.value() - leader.value());
    std::map<node_id, std::vector<node_id>> others_at{{odd, {leader, third}}};
    if (known) others_at[leader] = {odd};
    seem_diverged(w, others_at);
    REQUIRE_FALSE(keyspace_of(w, odd).corrupt().empty());
    w.go_on(100ms); // the core hears of a comparison in the next periodic work
    REQUIRE(keyspace_of(w, leader).cluster().corrupt_members().contains(odd) == known);
    w.cluster().stop(leader, 10s, 10'000h);
    CHECK(w.until([&] { return w.core(third).soft().serving; }, known ? 500ms : 2s));
  }
}

// An added member that never started has no data, so it does not count in the comparison.
TEST_CASE("one diverged voter and a learner that never started do not stop the others") {
  test_cluster w(compared());
  w.go_on(1s);
  change(w, {.action = member_action::add, .members = {spec(4, false)}});
  check_one_differs(w);
}

// A witness has no data, whether or not it answers.
TEST_CASE("one diverged voter and silent witnesses do not stop the others") {
  test_cluster w(compared());
  w.go_on(1s);
  change(w, {.action = member_action::add, .members = {spec(4, true), spec(5, true)}});
  for (const std::uint64_t n : {4U, 5U}) w.cluster().machine_of(node_id(n)).promoted_by_hand = true;
  change(w, {.action = member_action::promote, .members = {spec(4, false), spec(5, false)}, .force = true});
  REQUIRE(w.core(w.cluster().leader()).members().voters.size() == 5);
  check_one_differs(w);
}

// If two voters differ, neither is known to be right. A learner that agrees with one of them does not count.
TEST_CASE("a learner does not make a majority") {
  plan p = compared();
  p.nodes = 2;
  test_cluster w(p);
  w.go_on(1s);
  change(w, {.action = member_action::add, .members = {spec(3, false)}, .promote = false});
  const node_id leader = w.cluster().leader();
  const node_id other(3 - leader.value());
  w.cluster().join(node_id(3), node::introduction_from(keyspace_of(w, leader).cluster().members()));
  REQUIRE(w.until([&] { return w.cluster().up(node_id(3)) && w.core(node_id(3)).commit() == w.core(leader).commit(); },
                  20s));
  w.go_on(2s);
  seem_diverged(w, leader, {other});
  CHECK_FALSE(keyspace_of(w, leader).corrupt().empty());
}

namespace {

/// Makes the node find itself corrupt, because the others seem to have another state.
void turn_corrupt(world& w, node_id id) {
  std::vector<node_id> others = w.cluster().ids();
  std::erase(others, id);
  seem_diverged(w, id, others);
  REQUIRE_FALSE(w.cluster().the_node(id).the_keyspace().corrupt().empty());
}

} // namespace

// Its wrong state must not spread.
TEST_CASE("a follower that turns corrupt while it sends its snapshot stops, and the leader sends one") {
  plan p = delegated_snapshots();
  p.group.consistency.every = 25s;
  p.false_rows = true;
  world w(std::move(p));
  const auto [leader, behind, other] = one_comes_back(w, 48);
  REQUIRE(arrived(w, behind, mebibyte));
  turn_corrupt(w, other);
  const std::uint64_t sent = sent_by(w, other).file_bytes;
  REQUIRE(sent < 10 * mebibyte);
  CHECK(w.until([&] { return w.counts()[counter::snapshot_orders_failed] == 1; }, 10s));
  CHECK(w.until([&] { return w.caught_up(behind); }, 600s));
  CHECK(sent_by(w, other).file_bytes <= sent + mebibyte);
  CHECK(w.counts()[counter::snapshots_installed] == 1);
}

// The snapshot must not replace the log, which is correct.
TEST_CASE("a corrupt member gives up the snapshot that it is taking") {
  plan p = slow_snapshots();
  p.group.consistency.every = 40s;
  p.false_rows = true;
  world w(std::move(p));
  const node_id odd = w.follower();
  node::node& n = w.cluster().the_node(odd);
  REQUIRE(w.until([&] { return n.the_raft().members().asked(); }, 100s));
  w.write(48); // takes a minute to write
  REQUIRE(w.until([&] { return !files_of(w, odd, ".tmp").empty(); }, 10s));
  turn_corrupt(w, odd);
  REQUIRE_FALSE(files_of(w, odd, ".tmp").empty());
  const log_index first = w.core(odd).first_index();
  CHECK(w.until([&] { return files_of(w, odd, ".tmp").empty(); }, 39s));
  REQUIRE_FALSE(n.the_keyspace().corrupt().empty());
  CHECK(files_of(w, odd, ".snap").empty());
  CHECK(w.core(odd).first_index() == first);
  // Once its state is found equal, it takes a snapshot.
  REQUIRE(w.until([&] { return n.the_keyspace().corrupt().empty(); }, 41s));
  w.write(1);
  CHECK(w.until([&] { return !files_of(w, odd, ".snap").empty(); }, 400s));
}

TEST_CASE("a corrupt leader refuses a request for its snapshot") {
  plan p = slow_snapshots();
  p.group.consistency.every = 0s;
  p.false_rows = true;
  world w(std::move(p));
  for (const node_id id : w.cluster().ids()) {
    w.cluster().crash(id, false, 10'000h, "the test");
    REQUIRE(w.until([&] { return w.cluster().down(id); }, 1s));
    REQUIRE(storage::write_corruption_marker(w.cluster().disk(id).files(), "/data", "it differs").has_value());
  }
  w.cluster().heal();
  REQUIRE(w.until([&] { return bool(w.cluster().leader()); }, 10s));
  const node_id leader = w.cluster().leader();
  node::node& n = w.cluster().the_node(leader);
  REQUIRE_FALSE(n.the_keyspace().corrupt().empty());
  const std::uint64_t broken = w.counts()[counter::snapshots_broken];
  node::peer_event asked{.from = w.follower(), .messages = {}, .hold = {}};
  asked.messages.emplace_back(wire::snapshot_credit{
      .group = group_id(1), .transfer = 0, .offset = 1, .status = wire::snapshot_status::wanted, .text = {}});
  n.the_group().deliver(std::move(asked));
  CHECK(w.until([&] { return w.counts()[counter::snapshots_broken] == broken + 1; }, 5s));
  w.go_on(5s);
  CHECK(sent_by(w, leader).file_bytes == 0);
}

// A corrupt leader refuses all writes, including deletes. A member with a full volume accepts at least those.
TEST_CASE("a corrupt leader hands over even if the others have full volumes") {
  plan p = slow_snapshots();
  p.snapshot_worker.per_mib = 5ms;
  p.wal.reserve_bytes = 4 * mebibyte;
  p.group.snapshots.every_entries = 1'000'000;
  p.group.consistency.every = 10s;
  p.false_rows = true;
  world w(std::move(p));
  w.write(4);
  w.go_on(2s);
  const node_id leader = w.cluster().leader();
  std::vector<node_id> others = w.cluster().ids();
  std::erase(others, leader);
  const auto full = [&](node_id id) {
    return !w.cluster().the_node(id).the_keyspace().cluster().own_status().accepting;
  };
  for (const node_id id : others) {
    sim_disk& disk = w.cluster().disk(id);
    disk.set_capacity(disk.used_bytes() + 10 * mebibyte);
  }
  const auto all_full = [&] { return std::all_of(others.begin(), others.end(), full); };
  for (int i = 0; i < 60 && !all_full(); ++i) {
    w.add(kv::put{.key = "key" + std::to_string(i), .value = testing::noise(mebibyte / 4, 1000 + i), .lease = {}});
    w.submit();
    w.go_on(500ms);
  }
  REQUIRE(all_full());
  REQUIRE(w.cluster().leader() == leader);
  w.go_on(10s);
  REQUIRE(all_full());
  turn_corrupt(w, leader);
  CHECK(w.until([&] { return w.cluster().leader() && w.cluster().leader() != leader; }, 8s));
}

} // namespace quorumd::sim::corrupt_test
