#include "daemon/node/group/cluster_calendar.hpp"

#include <doctest/doctest.h>

namespace quorumd::node {

TEST_CASE("the cluster's calendar includes the true time, whichever clock is wrong") {
  constexpr std::uint64_t right = 10'000'000;
  const coro::time_point now;
  cluster_calendar c;
  CHECK(c.bounds(right, now).earliest_ms == 0);
  const auto width = [&](std::uint64_t own_ms) {
    const calendar_bounds b = c.bounds(own_ms, now);
    CHECK(b.earliest_ms <= right);
    CHECK(b.latest_ms >= right);
    return b.latest_ms - b.earliest_ms;
  };
  for (const std::uint64_t wrong : {right + 3'600'000, right - 3'600'000})
    for (int who = 3; who != 0; --who) {
      const auto clock_of = [&](int member) { return member == who ? wrong : right; };
      (void)width(clock_of(1));
      c.begin_round(clock_of(1), now);
      c.answered(node_id(2), clock_of(2), now);
      c.end_round();
      (void)width(clock_of(1));
      c.answered(node_id(3), clock_of(3), now);
      CHECK(width(clock_of(1)) < 10);
    }
}

} // namespace quorumd::node
