#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

// Whole nodes on virtual time: leadership moves while all members take requests.
namespace quorumd::sim {

using namespace std::chrono_literals;

// Requests come so often that some are always on their way to the former leader.
TEST_CASE("hand-overs of the leadership fail no write and no read") {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.network.delay_least = 2ms;
  p.network.delay_most = 3ms;
  test_cluster w(p);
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

} // namespace quorumd::sim
