#include "daemon/node/group/batch_merger.hpp"

#include "daemon/node/raft/writes/batch_rhythm.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::test::batch_merger_test {
namespace {

using namespace std::chrono_literals;

/// A leader whose batches take that long, and that has just had so many writes under way.
struct merging_leader {
  merging_leader(std::uint64_t crowd, coro::duration batch_time) {
    for (int i = 0; i < 100; ++i) merger.took(batch_time);
    merger.proposed(crowd, crowd);
  }
  /// How long so many writes may wait.
  coro::duration wait_of(std::size_t waiting, std::uint64_t under_way = 0) {
    merger.look(now, waiting, under_way);
    return std::max(merger.until(waiting), now) - now;
  }

  batch_merger merger;
  coro::time_point now = coro::time_point() + 1h;
};

} // namespace

TEST_CASE("batch merger: the first writes wait for the others, for two batch times at most") {
  merging_leader l(16, 200us);
  CHECK(l.wait_of(4) > 390us);
  CHECK(l.wait_of(4) <= 400us);
  l.now += 100us;
  CHECK(l.wait_of(12) <= 300us); // the oldest write counts
  CHECK(l.wait_of(16) == 0us);
}

TEST_CASE("batch merger: a slow disk or line does not make the wait longer than its limit") {
  CHECK(merging_leader(16, 80ms).wait_of(1) == batch_merger::usual_wait_max);
}

TEST_CASE("batch merger: few clients never wait") {
  CHECK(merging_leader(batch_merger::crowd_least - 1, 200us).wait_of(1) == 0us);
  CHECK(merging_leader(batch_merger::crowd_least, 200us).wait_of(1) != 0us);
}

// Otherwise twelve of sixteen clients would fill each batch, and four would always wait for the next one.
TEST_CASE("batch merger: writes that miss a batch belong to the crowd") {
  merging_leader l(12, 200us);
  CHECK(l.wait_of(4, 12) != 0us);
  CHECK(l.wait_of(12) != 0us);
  CHECK(l.wait_of(16) == 0us);
}

TEST_CASE("batch merger: clients that do not come back together hardly ever wait") {
  merging_leader l(16, 200us);
  int waits = 0;
  for (int batch = 0; batch < 10'000; ++batch) {
    waits += l.wait_of(2, 14) != 0us ? 1 : 0;
    l.merger.proposed(2, 16);
  }
  CHECK(waits > 10); // it keeps trying
  CHECK(waits < 100);

  for (std::uint32_t batch = 0; batch < batch_merger::rest_max; ++batch) l.merger.proposed(16, 16);
  CHECK(l.wait_of(4) != 0us);
}

TEST_CASE("batch rhythm: a next batch is expected only after two that came close together") {
  batch_rhythm r;
  const coro::time_point start = coro::time_point() + 1h;
  r.proposed(start);
  CHECK(r.next_by() < start);
  r.proposed(start + 300us);
  CHECK(r.next_by() == start + 900us);
  r.proposed(start + 2ms);
  CHECK(r.next_by() == start + 2ms + batch_rhythm::gap_max);
  r.proposed(start + 5ms);
  CHECK(r.next_by() < start);
}

} // namespace quorumd::node::test::batch_merger_test
