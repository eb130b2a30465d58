#include "coro/event.hpp"
#include "tests/coro/manual.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <random>

namespace quorumd::coro::test {
namespace {

using namespace std::chrono_literals;

/// Coroutines that wake each other and post handlers, by a seed. The test runs the loop's handlers itself.
struct waking_game {
  static constexpr std::size_t players = 4;
  virtual_clock time;
  coro::loop loop;
  std::deque<event> events;
  task_group tasks{loop};
  std::mt19937 dice;
  std::vector<std::size_t> order;
  std::size_t moves_left = 0;
  bool posts = true;

  waking_game(loop::drive d, unsigned seed)
      : loop("game", time, d)
      , dice(seed) {
    for (std::size_t i = 0; i < players; ++i) events.emplace_back(loop);
    loop.post([this] {
      for (std::size_t i = 0; i < players; ++i) tasks.spawn(play(i));
    });
    handlers();
  }
  ~waking_game() {
    loop.post([this] { tasks.cancel(); });
    handlers();
  }

  task<void> play(std::size_t player) {
    for (;;) {
      co_await events[player].wait();
      move(player);
    }
  }
  void move(std::size_t player) {
    order.push_back(player);
    time.advance(100us);
    for (auto n = posts ? 1 + dice() % 2 : 1; n != 0 && moves_left != 0; --n, --moves_left) {
      if (posts && dice() % 8 == 0)
        loop.post([this] { move(players); });
      else
        events[dice() % players].set();
    }
  }
  /// Runs all handlers, and returns their number.
  std::size_t handlers() {
    std::size_t count = 0;
    while (loop.run_one_ready()) ++count;
    return count;
  }
  std::size_t run(std::size_t moves) {
    moves_left = moves;
    loop.post([this] { move(players); });
    return handlers();
  }
};

// So the simulator, which has no passes, tests the order of production.
TEST_CASE("run queue: passes do not change the order of the work") {
  for (unsigned seed = 0; seed < 300; ++seed) {
    waking_game with(loop::drive::thread, seed);
    waking_game without(loop::drive::manual, seed);
    CHECK(with.run(seed) <= without.run(seed));
    REQUIRE(with.order == without.order);
  }
}

TEST_CASE("run queue: a chain of wake-ups runs in one handler, for a millisecond") {
  waking_game game(loop::drive::thread, 1);
  game.posts = false;
  CHECK(game.run(9) == 1);
  CHECK(game.run(99) == 10);
}

} // namespace
} // namespace quorumd::coro::test
