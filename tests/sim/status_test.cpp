#include "daemon/node/group/group.hpp"
#include "tests/sim/client_host.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/create_keyspace.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

// Whole nodes on virtual time: what members learn from the status of the others, and what that costs.
namespace quorumd::sim::status_test {
namespace {

using namespace std::chrono_literals;

struct questioned {
  questioned()
      : clock(setting.seed, false, coro::duration::zero())
      , nodes(clock, setting, counts) {
    nodes.boot_all();
    REQUIRE(until([this] { return bool(nodes.leader()); }, 10s));
  }
  ~questioned() { nodes.shut_down(); }

  bool until(const std::function<bool()>& condition, coro::duration at_most) {
    const coro::time_point limit = clock.now() + at_most;
    while (!condition()) {
      const bool more = clock.step(limit);
      nodes.after_step();
      if (!nodes.wrong().empty()) FAIL(nodes.wrong());
      if (!more && clock.now() >= limit) return condition();
    }
    return true;
  }
  /// Bytes between the members.
  [[nodiscard]] std::uint64_t sent() { return nodes.network().counters().bytes; }

  plan setting = [] {
    plan p;
    p.seed = 1;
    return p;
  }();
  counters counts;
  scheduler clock;
  sim::cluster nodes;
};

std::vector<client::status_row> status_in(test_cluster& w, node::keyspace_host& host) {
  std::vector<client::status_row> rows;
  host.call([&](node::keyspace& k) { k.cluster().collect_status([&](const auto& all) { rows = all; }); });
  REQUIRE(w.until([&] { return !rows.empty(); }, 2s));
  return rows;
}

} // namespace

// A thousand clients ask one node for the status of all members at the same time. Each gets every member's row. The
// node asks each member once for all of them, and perhaps once more for later ones.
TEST_CASE("many status requests cause only a few requests to each member") {
  questioned w;
  const node_id asked = w.nodes.leader();
  w.until([] { return false; }, 2s); // lets streams and incarnations settle
  const std::uint64_t before = w.sent();
  std::size_t answered = 0;
  std::size_t rows = 0;
  constexpr std::size_t clients = 1000;
  const coro::time_point began = w.clock.now();
  w.nodes.the_node(asked).call([&](node::keyspace& space) {
    for (std::size_t i = 0; i < clients; ++i)
      space.cluster().collect_status([&](const std::vector<client::status_row>& r) {
        ++answered;
        for (const client::status_row& row : r) rows += row.error.empty() ? 1 : 0;
      });
  });
  REQUIRE(w.until([&] { return answered == clients; }, 2s));
  CHECK(w.clock.now() - began < 1s);
  CHECK(rows == clients * w.setting.nodes);
  CHECK(w.sent() - before <
        30'000); // includes heartbeats; with two requests and answers for each client it would be 500 kB
}

TEST_CASE("a new leader has compared its clock, although it still waited for the status of the former one") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    plan p;
    p.seed = seed;
    test_cluster w(p);
    sim::cluster& c = w.cluster();
    const node_id former = c.leader();
    std::vector<node_id> others = c.ids();
    std::erase(others, former);
    for (const node_id id : others) c.crash(id, false, 1h, "it forgets the others' clocks");
    REQUIRE(w.until([&] { return c.down(others[0]) && c.down(others[1]); }, 1s));
    c.come_back(others[0]);
    REQUIRE(w.until([&] { return bool(c.the_node(others[0]).the_raft().soft().leader); }, 10s));
    for (const node_id id : others) {
      c.network().block(id.value(), former.value());
      c.network().block(former.value(), id.value());
    }
    c.the_node(others[0]).call([](node::keyspace& k) { k.cluster().collect_status([](const auto&) {}); });
    w.go_on(10ms);
    c.come_back(others[1]);
    REQUIRE(w.until([&] { return c.leader() && c.leader() != former; }, 10s));
    const std::uint64_t own_ms = c.clock().clock_of(c.leader().value()).calendar_ms();
    CHECK(c.the_node(c.leader()).the_keyspace().cluster().calendar(own_ms).earliest_ms != 0);
  }
}

TEST_CASE("a follower compares its clock when it joins, although its last round of status got no answer") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    plan p;
    p.seed = seed;
    test_cluster w(p);
    sim::cluster& c = w.cluster();
    const node_id alone = w.follower();
    c.crash(alone, false, 1h, "it forgets the others' clocks");
    REQUIRE(w.until([&] { return c.down(alone); }, 1s));
    const bool meets_follower = seed % 2 == 0; // then the answer is lost; otherwise there is nobody to ask
    for (const node_id id : c.ids())
      if (id == c.leader() || !meets_follower) c.network().block(id.value(), alone.value());
    c.come_back(alone);
    w.go_on(1s);
    for (const node_id id : c.ids()) c.network().block(id.value(), alone.value());
    node::node& n = c.the_node(alone);
    status_in(w, n.the_group());
    const auto knows_time = [&] { return n.the_keyspace().calendar().earliest_ms != 0; };
    REQUIRE(!knows_time());

    for (const node_id id : c.ids()) c.network().cut(id.value(), alone.value());
    c.network().unblock_all();
    REQUIRE(w.until([&] { return bool(n.the_raft().soft().leader); }, 10s));
    CHECK(w.until(knows_time, 300ms));
  }
}

TEST_CASE("all members report their earlier commit index for further groups, and to tenants") {
  plan p;
  p.seed = 1;
  p.load.keyspaces = p.group.groups = 2;
  test_cluster w(p);
  w.go_on(2s);
  client_host host(w.clock(), w.cluster(), std::bind_front(&test_cluster::until, &w));
  for (const char* name : {"k0", "k1"}) {
    host.spawn([&] { return create_keyspace(&host, name); });
    REQUIRE(host.finish("the keyspaces"));
  }
  w.go_on(10s);
  const node::node& asked = w.cluster().the_node(w.follower());
  const std::vector<client::status_row> before = status_in(w, asked.the_group());
  w.go_on(7s);

  const std::vector<client::status_row> after = status_in(w, asked.the_group());
  for (std::size_t i = 0; i < p.nodes; ++i) {
    const log_index earlier = before.at(i).further.at(0).commit;
    REQUIRE(earlier > log_index());
    CHECK(after.at(i).further.at(0).earlier_commit >= earlier);
  }
  for (const char* name : {"k0", "k1"}) {
    const auto tenant = asked.keyspaces().find(name);
    REQUIRE(tenant);
    for (const client::status_row& row : status_in(w, *tenant->host)) {
      CHECK(row.earlier_commit > log_index());
      CHECK(row.earlier_commit <= row.commit);
    }
  }
}

TEST_CASE("the leader refuses puts for a follower's memory, until that grows") {
  plan p;
  p.seed = 1;
  test_cluster w(p);
  node::node& small = w.cluster().the_node(w.follower());
  small.set_memory_limit(30'000);
  w.go_on(2s);
  const auto put = [&](int n) {
    w.add(kv::put{.key = std::to_string(n), .value = testing::noise(1000, n)});
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 10s));
  };
  for (int n = 0; n < 20; ++n) put(n);
  CHECK(w.answered() == 9);
  CHECK(w.last_failure().contains("memory limit"));
  small.set_memory_limit(0);
  w.go_on(2s);
  put(20);
  CHECK(w.answered() == 10);
}

} // namespace quorumd::sim::status_test
