#include "daemon/node/group/group.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

// One thread of a node is paused while its other threads continue.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

struct key_reader final : node::reply_sink {
  std::optional<std::string> value;
  void wrote(const node::reply_to&, const kv::result<kv::reply>&) override {}
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>& r) override {
    if (r && !r->kvs.empty()) value = std::string(r->kvs.front().value);
  }
  void failed(const node::reply_to&, node::request_errc, std::string_view) override {}
  void flush() override {}

  void get(test_cluster& w, node_id of) {
    std::vector<node::read_request> all(1);
    all[0].to = {this, 0, 0, 1};
    all[0].deadline = w.clock().now() + 10s;
    all[0].range.key = "k";
    w.cluster().the_node(of).the_group().submit(all);
  }
};

plan with_leases(std::uint64_t seed) {
  plan p;
  p.seed = seed;
  p.visit_cost = 1us;
  p.wal.segment_bytes = std::size_t{256} << 10;
  p.wal.reserve_bytes = 65536;
  p.lease_ticks = 30;
  p.leases_per_mille = 1000;
  return p;
}

/// The leader hears only one follower. That follower's group is paused after it has read the clock and before it reads
/// its messages. Then the leader hears no node, and the two others elect a new leader. Returns the old leader's answer
/// to a read that begins after a later write was acknowledged: "nothing" if there is no answer, "not asked" if there
/// was no such write in time.
std::string lose_leader(test_cluster& w, key_reader& got, coro::duration held) {
  const node_id leader = w.cluster().leader();
  const node_id promises = w.follower();
  const node_id other(6 - leader.value() - promises.value());
  w.add(kv::put{.key = "k", .value = "old", .lease = {}});
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
  w.go_on(1s);
  fabric& net = w.cluster().network();
  const auto part = [&net](node_id a, node_id b) {
    net.block(a.value(), b.value());
    net.block(b.value(), a.value());
  };
  part(leader, other);
  w.go_on(2s);
  if (w.cluster().leader() != leader) return "not asked";
  w.cluster().hold_up(promises, held);
  w.go_on(held + 1ms); // the follower's answer is on its way
  part(leader, promises);
  const auto serves = [&](node_id id) { return w.core(id).soft().serving; };
  if (!w.until([&] { return serves(promises) || serves(other); }, 1500ms)) return "not asked";
  w.add(kv::put{.key = "k", .value = "new", .lease = {}});
  w.submit_to(serves(other) ? other : promises);
  if (!w.until([&] { return w.all_answered(); }, 1s) || w.failures() != 0) return "not asked";
  got.get(w, leader);
  w.until([&] { return got.value.has_value(); }, 20ms);
  return got.value.value_or("nothing");
}

/// As lose_leader(), with a deliberate bug. "caught": the cluster's own checks saw that the old leader may answer.
std::string read_of_a_lost_leader(std::uint64_t seed, coro::duration held, bug b = bug::none) {
  const planted_bug planted(b);
  key_reader got; // outlives the nodes
  test_cluster w(with_leases(seed));
  if (b != bug::none) w.expect_complaint();
  const std::string read = lose_leader(w, got, held);
  return w.cluster().wrong().empty() ? read : "caught";
}

} // namespace

TEST_CASE("a follower keeps its whole promise if its thread is paused between clock and inbox") {
  int asked = 0;
  for (const coro::duration held : {0ms, 60ms, 120ms, 200ms})
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      CAPTURE(held / 1ms);
      CAPTURE(seed);
      const std::string read = read_of_a_lost_leader(seed, held);
      CHECK(read != "old");
      asked += read != "not asked" ? 1 : 0;
    }
  CHECK(asked >= 16);
}

TEST_CASE("mutant: with promises that begin before the message arrives, a lost leader answers stale reads") {
  int stale = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed)
    stale += read_of_a_lost_leader(seed, 120ms, bug::promise_from_before) == "caught" ? 1 : 0;
  CHECK(stale != 0);
}

} // namespace quorumd::sim
