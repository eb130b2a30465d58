#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

// Whole nodes on virtual time: leadership moves while all members take requests.
namespace quorumd::sim {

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
        w.cluster().the_node(w.cluster().leader()).call([next](node::group& g) {
          g.transfer_leadership({name_of(next)}, {}, g.now() + 1s, [](const node::member_answer&) {});
        });
      w.go_on(400us);
    }
    REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
    REQUIRE(w.cluster().leader() == next);
  }
  CHECK(w.failures() == 0);
}

// The successor asks for votes only after its sync. Until then, the third member forwards to the former leader.
TEST_CASE("a leader that stops leaves no forwarded write with an unknown outcome") {
  for (const coro::duration sync : {1ms, 10ms, 40ms})
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      CAPTURE(sync.count());
      CAPTURE(seed);
      plan p = with_room(seed);
      p.log_worker = {.least = sync, .most = sync, .pause_part = 1};
      test_cluster w(p);
      w.go_on(1s);
      const node_id leader = w.cluster().leader();
      for (std::uint64_t n = 0; !w.cluster().down(leader); ++n) {
        REQUIRE(n < 2000);
        w.add(kv::put{.key = "key", .value = "value", .lease = {}});
        w.submit_to(node_id((leader.value() + n % 2) % 3 + 1));
        if (n == 30) w.cluster().stop(leader, 10s, 10'000h);
        w.go_on(500us);
      }
      REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
      CHECK(w.unknown() == 0);
    }
}

} // namespace quorumd::sim
