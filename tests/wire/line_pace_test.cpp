#include "wire/line_pace.hpp"

#include <doctest/doctest.h>

namespace line_pace_test {

using namespace quorumd;
using namespace quorumd::wire;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t most = std::size_t{256} * 1024;

/// A line with that many bytes a millisecond that is always full.
struct full_line {
  line_pace pace{25ms, most};
  coro::time_point now;

  void carry(std::size_t bytes_a_ms, int ms) {
    for (int i = 0; i < ms; ++i) {
      now += 1ms;
      pace.room(now);
      pace.written(bytes_a_ms);
    }
  }
};

} // namespace

TEST_CASE("a full line shows what it carries within the time") {
  full_line l;
  l.carry(400, 500);
  CHECK(l.pace.bytes() > 9'000);
  CHECK(l.pace.bytes() <= 10'400);
}

TEST_CASE("a lower pace counts at once, and a higher one soon") {
  full_line l;
  l.carry(4000, 500);
  CHECK(l.pace.bytes() > 90'000);
  l.carry(400, 60);
  CHECK(l.pace.bytes() <= 10'400);
  l.carry(4000, 500);
  CHECK(l.pace.bytes() > 90'000);
}

TEST_CASE("the first assumption is low, and grows while bytes pass without filling the line") {
  line_pace pace(25ms, most);
  CHECK(pace.bytes() == line_pace::first_bytes);
  for (int i = 0; i < 1000; ++i) {
    pace.written(2000);
    pace.idle();
  }
  CHECK(pace.bytes() == line_pace::first_bytes); // the line never carried much at once
  for (int i = 0; i < 1000; ++i) pace.written(2000);
  CHECK(pace.bytes() == most);
}

TEST_CASE("time without waiting data is not measured") {
  full_line l;
  l.carry(400, 500);
  l.pace.idle();
  l.now += 10s;
  l.carry(400, 100);
  CHECK(l.pace.bytes() > 9'000);
}

TEST_CASE("a line that stands still gets the minimum, and recovers") {
  full_line l;
  l.carry(400, 100);
  l.now += 60s;
  l.carry(400, 1);
  CHECK(l.pace.bytes() == line_pace::least_bytes);
  l.carry(400, 500);
  CHECK(l.pace.bytes() > 9'000);
}

} // namespace line_pace_test
