#include "tests/sim/checkers/promotion_checker.hpp"

#include <doctest/doctest.h>

#include <cstdint>

namespace promotion_checker_test {

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;

namespace {

/// Runs a log that grows by one entry a millisecond, with a learner that is `behind` entries late.
complaint after(promotion_checker& c, coro::time_point& now, coro::duration length, std::uint64_t behind) {
  for (const coro::time_point until = now + length; now < until;) {
    now += 10ms;
    const auto end = static_cast<std::uint64_t>(now.time_since_epoch() / 1ms);
    complaint wrong = c.look({{node_id(4), log_index(end - behind)}}, log_index(end), now);
    if (!wrong.empty()) return wrong;
  }
  return {};
}

} // namespace

TEST_CASE("a learner that keeps up is promoted in time") {
  promotion_checker c;
  coro::time_point now(1h);
  CHECK(after(c, now, 3400ms, 100).empty());
  SUBCASE("it is not promoted") {
    CHECK(after(c, now, 200ms, 100).starts_with("n4 has kept up"));
  }
  SUBCASE("another node leads now") {
    c.begin_anew();
    CHECK(after(c, now, 3400ms, 100).empty());
  }
  SUBCASE("it falls behind") {
    CHECK(after(c, now, 20ms, 700).empty());
    CHECK(after(c, now, 2900ms, 100).empty());
  }
}

TEST_CASE("the leader waits for a learner that is late") {
  promotion_checker c;
  coro::time_point now(1h);
  CHECK(after(c, now, 60s, 700).empty());
}

} // namespace promotion_checker_test
