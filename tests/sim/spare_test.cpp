#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

namespace quorumd::sim {

namespace {

using namespace std::chrono_literals;

/// One follower's disk is slower than the others, so the quorum does not need it.
struct spare_world : test_cluster {
  spare_world()
      : test_cluster(gathering()) {
    cluster().the_process(spare).set_log_worker({.least = 2ms, .most = 2ms});
  }
  static plan gathering() {
    plan p;
    p.seed = 1;
    p.network.delay_most = 300us;
    p.log_worker = {.least = 200us, .most = 200us};
    p.group.gather_max = 25ms;
    return p;
  }
  /// Returns the longest time of a put.
  coro::duration put(int times) {
    coro::duration longest{};
    for (; times != 0; --times, go_on(3ms)) {
      const coro::time_point began = clock().now();
      add(kv::put{.key = "key", .value = "value", .lease = {}});
      submit();
      REQUIRE(until([&] { return all_answered(); }, 1s));
      longest = std::max(longest, clock().now() - began);
    }
    return longest;
  }
  std::uint64_t syncs_of(node_id id) { return cluster().the_node(id).log().stats().syncs; }

  const node_id leader = cluster().leader();
  const node_id spare = follower();
  const node_id needed{6 - leader.value() - spare.value()};
};

} // namespace

TEST_CASE("a spare follower syncs rarely, applies at once, and steps in when a disk hangs") {
  for (const bool leader_hangs : {false, true}) {
    spare_world w;
    w.put(400);
    CHECK(w.syncs_of(w.needed) >= 400);
    CHECK(w.syncs_of(w.spare) < 200);
    for (int i = 0; i != 100 && w.core(w.spare).persisted_index() + 2 != w.core(w.leader).commit(); ++i) w.put(1);
    REQUIRE(w.core(w.spare).persisted_index() + 2 == w.core(w.leader).commit());
    CHECK(w.core(w.spare).commit() == w.core(w.leader).commit());

    w.cluster().the_process(leader_hangs ? w.leader : w.needed).set_log_worker({.least = 300ms, .most = 300ms});
    CHECK(w.put(1) < 7ms);
    CHECK(w.put(20) < 3500us);
    CHECK(w.failures() == 0);
  }
}

} // namespace quorumd::sim
