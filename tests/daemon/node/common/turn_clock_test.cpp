#include "daemon/node/common/turn_clock.hpp"

#include "tests/coro/manual.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace quorumd::node::turn_clock_test {
namespace {

using namespace std::chrono_literals;

struct clock_rig : coro::test::manual {
  coro::event wake{loop};
  coro::task_group tasks{loop};
  turn_clock clock{loop, wake, tasks, 10ms};

  clock_rig() {
    time.advance(1h);
    on_loop([this] { clock.start(); });
  }
  ~clock_rig() {
    on_loop([this] { tasks.cancel(); });
    drain();
  }
  /// Whether the group is woken when so much time passes.
  bool wakes_in(coro::duration d) {
    (void)wake.consume();
    advance(d);
    return wake.consume();
  }
};

} // namespace

TEST_CASE("turn clock: counts whole ticks, and keeps the rest of the time for the next count") {
  clock_rig r;
  r.time.advance(25ms);
  CHECK(r.clock.count() == 2);
  CHECK(r.clock.count() == 0);
  r.time.advance(5ms);
  CHECK(r.clock.count() == 1);
}

// The core must not take a paused process for a long silence of the leader.
TEST_CASE("turn clock: a pause of the process counts as one tick, and a planned sleep in full") {
  clock_rig r;
  r.time.advance(10s);
  CHECK(r.clock.count() == 1);
  r.on_loop([&] { r.clock.sleep(15, coro::time_point::max()); });
  r.time.advance(150ms);
  CHECK(r.clock.count() == 15);
}

TEST_CASE("turn clock: with little patience, a short delay is a pause too") {
  clock_rig r;
  r.on_loop([&] { r.clock.sleep(3, coro::time_point::max()); });
  r.time.advance(20ms);
  CHECK(r.clock.overdue() == 0ms);
  r.time.advance(80ms);
  CHECK(r.clock.overdue() == 70ms);
  CHECK(r.clock.count(10) == 1);
}

TEST_CASE("turn clock: jobs that are due every few ticks") {
  clock_rig r;
  CHECK(r.clock.until_next(5) == 5);
  r.clock.add(3);
  CHECK(r.clock.ticks() == 3);
  CHECK(r.clock.until_next(5) == 2);
  CHECK_FALSE(r.clock.passes(5, 1));
  CHECK(r.clock.passes(5, 2));
  CHECK(r.clock.passes(5, 9));
}

TEST_CASE("turn clock: wakes the group after its sleep, or earlier if something is due") {
  clock_rig r;
  r.on_loop([&] { r.clock.sleep(3, coro::time_point::max()); });
  CHECK_FALSE(r.wakes_in(29ms));
  CHECK(r.wakes_in(1ms));
  (void)r.clock.count();
  r.on_loop([&] { r.clock.sleep(3, r.loop.now() + 12ms); });
  CHECK_FALSE(r.wakes_in(11ms));
  CHECK(r.wakes_in(1ms));
}

TEST_CASE("turn clock: a turn that comes earlier saves the wake-up that was planned") {
  clock_rig r;
  r.on_loop([&] { r.clock.sleep(3, r.loop.now() + 5ms); });
  r.on_loop([&] { r.clock.sleep(3, coro::time_point::max()); });
  CHECK_FALSE(r.wakes_in(29ms));
  CHECK(r.wakes_in(1ms));
  CHECK_FALSE(r.wakes_in(1h));
}

} // namespace quorumd::node::turn_clock_test
