#include "tests/sim/timing/weather.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

namespace quorumd::sim::weather_test {
namespace {

using namespace std::chrono_literals;

/// The moments at which a segment from host 1 to that host takes longer than the limit, in an hour.
std::set<coro::duration> late_moments(weather& w, std::uint64_t to, coro::duration limit) {
  std::set<coro::duration> late;
  for (coro::duration now{}; now < 1h; now += 50ms)
    if (w.transit(1, to, now) > limit) late.insert(now);
  return late;
}

} // namespace

TEST_CASE("weather: calm lines are never late, and lines of clients have no weather") {
  weather calm({}, 3, prng(1));
  CHECK(late_moments(calm, 2, 1ms).empty());
  weather bursts({.kind = climate::bursts}, 3, prng(1));
  CHECK(late_moments(bursts, 101, 0ms).empty());
}

TEST_CASE("weather: a burst on the sender's link holds up segments to all receivers for a retransmission timeout") {
  weather w({.kind = climate::bursts}, 3, prng(1));
  const auto second = late_moments(w, 2, 200ms);
  const auto third = late_moments(w, 3, 200ms);
  const auto both = std::ranges::count_if(second, [&](coro::duration at) { return third.contains(at); });
  CHECK(both > 20);
  CHECK(both < std::ssize(second)); // the receiver's link has bursts of its own
}

TEST_CASE("weather: a satellite link has a gap every fifteen seconds") {
  weather w({.kind = climate::satellite}, 2, prng(1));
  std::set<std::int64_t> slots;
  for (coro::duration now{}; now < 150s; now += 5ms)
    if (w.transit(1, 2, now) > 80ms) slots.insert(now / 15s);
  CHECK(slots.size() == 10);
}

TEST_CASE("weather: the troubles of a machine follow each other, and do not depend on the traffic") {
  weather quiet({.kind = climate::starved}, 2, prng(7));
  weather busy({.kind = climate::starved}, 2, prng(7));
  (void)late_moments(busy, 2, 1ms);
  for (coro::duration now{}; now < 1h;) {
    const spell next = quiet.machine_trouble(1, now);
    REQUIRE(next.begin >= now);
    REQUIRE(busy.machine_trouble(1, now).end == next.end);
    now = next.end;
  }
}

} // namespace quorumd::sim::weather_test
