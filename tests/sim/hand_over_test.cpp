#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

// Whole nodes on virtual time: leadership moves while all members take requests.
namespace quorumd::sim::hand_over_test {

using namespace std::chrono_literals;

namespace {

plan with_room(std::uint64_t seed) {
  plan p;
  p.seed = seed;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.network.delay_least = 2ms;
  p.network.delay_most = 3ms;
  return p;
}

} // namespace

TEST_CASE("a node that stops runs a chain of calls to its end") {
  plan p;
  p.wal.segment_bytes = p.wal.reserve_bytes = 65536;
  test_cluster w(p);
  const node_id id = w.follower();
  node::node& n = w.cluster().the_node(id);
  int left = 1000;
  const std::function<void(node::keyspace&)> step = [&](node::keyspace&) {
    if (--left != 0) n.call(step);
  };
  n.call(step);
  w.cluster().stop(id, 0s, 1h);
  REQUIRE(w.until([&] { return w.cluster().down(id); }, 10s));
  CHECK(left == 0);
}

// Requests come so often that some are always on their way to the former leader.
TEST_CASE("hand-overs of the leadership fail no write and no read") {
  test_cluster w(with_room(1));
  w.go_on(1s);
  for (int round = 0; round < 4; ++round) {
    const node_id next = w.follower();
    for (std::uint64_t n = 0; n < 120; ++n) {
      w.add(kv::put{.key = "key", .value = "value", .lease = {}});
      w.add(kv::range_request{.key = "key"});
      w.submit_to(node_id(n % 3 + 1));
      if (n == 30)
        w.cluster().the_node(w.cluster().leader()).call([next](node::keyspace& space) {
          space.cluster().administration().members->transfer_leadership(
              {name_of(next)}, node::at_follower::refuse, {}, space.now() + 1s, [](const node::member_answer&) {});
        });
      w.go_on(400us);
    }
    REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
    REQUIRE(w.cluster().leader() == next);
  }
  CHECK(w.failures() == 0);
}

TEST_CASE("constant hand-overs keep a lease that is renewed, and end one that is not") {
  test_cluster w(with_room(1));
  w.go_on(1s);
  lease_checker& leases = w.cluster().changes().leases();
  for (const std::uint64_t id : {7U, 8U}) {
    leases.asked(id, 2s, w.clock().now());
    w.add(kv::grant_lease{.id = lease_id(id), .ttl_s = 2});
  }
  w.submit();
  for (int round = 1; round <= 20; ++round) {
    w.go_on(300ms);
    if (round % 5 == 0) {
      leases.renewing(7, w.clock().now() + 1s);
      w.add(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_id(7)});
      w.submit();
    }
    w.cluster().the_node(w.cluster().leader()).call([](node::keyspace& space) {
      space.cluster().administration().members->transfer_leadership({}, node::at_follower::refuse, {}, space.now() + 1s,
                                                                    [](const node::member_answer&) {});
    });
  }
  REQUIRE(w.until([&] { return w.all_answered(); }, 1s));
  CHECK(w.answered() == 6);
  CHECK(leases.stands(7));
  CHECK(!leases.stands(8));
}

// The successor asks for votes only after its sync. Until then, the third member forwards to the former leader.
TEST_CASE("a leader that stops fails no write, read or renewal of its followers' clients") {
  for (const coro::duration sync : {1ms, 10ms, 40ms})
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      CAPTURE(sync.count());
      CAPTURE(seed);
      plan p = with_room(seed);
      p.log_worker = {.least = sync, .most = sync, .pause_part = 1};
      test_cluster w(p);
      w.go_on(1s);
      const node_id leader = w.cluster().leader();
      w.cluster().changes().leases().asked(7, 60s, w.clock().now());
      w.add(kv::grant_lease{.id = lease_id(7), .ttl_s = 60});
      w.submit();
      REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
      for (std::uint64_t n = 0; !w.cluster().down(leader); ++n) {
        REQUIRE(n < 2000);
        w.add(kv::put{.key = "key", .value = "value", .lease = {}});
        w.add(kv::range_request{.key = "key"});
        w.add(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_id(7)});
        w.submit_to(node_id((leader.value() + n % 2) % 3 + 1));
        if (n == 30) w.cluster().stop(leader, 10s, 10'000h);
        w.go_on(500us);
      }
      REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
      CHECK(w.unknown() == 0);
      CHECK_MESSAGE(w.failures() == 0, w.last_failure());
    }
}

TEST_CASE("a leader that stops without a successor does not wait for its grace to end") {
  test_cluster w(with_room(1));
  w.go_on(1s);
  const node_id leader = w.cluster().leader();
  for (const node_id id : w.cluster().ids())
    if (id != leader) w.cluster().crash(id, true, 10'000h, "the test");
  w.cluster().stop(leader, 60s, 10'000h);
  CHECK(w.until([&] { return w.cluster().down(leader); }, 3s));
}

} // namespace quorumd::sim::hand_over_test
