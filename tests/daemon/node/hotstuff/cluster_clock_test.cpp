#include "daemon/node/hotstuff/cluster_clock.hpp"

#include "tests/sim/prng.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace quorumd::test::cluster_clock_test {
namespace {

constexpr std::uint64_t right_ms = 1'000'000'000;
constexpr std::uint64_t day_ms = 86'400'000;

struct clock_rig {
  explicit clock_rig(std::uint64_t ms) { jump_to(ms); }
  void jump_to(std::uint64_t ms) {
    calendar_ms = ms;
    wait(0);
    ask();
  }
  void ask() {
    REQUIRE(clock.wants_round());
    const std::vector all{toy_member(1).id(), toy_member(2).id(), toy_member(3).id()};
    round = clock.begin_round({.epoch = {}, .seats = toy_charter().seats_in(0)}, all);
  }
  void wait(std::uint64_t ms) { clock.read(now += std::chrono::milliseconds(ms), calendar_ms += ms); }
  void hear(const std::vector<std::uint64_t>& all) {
    for (std::size_t n = 0; n != all.size(); ++n) clock.answered(toy_member(n + 1).id(), round, all[n]);
  }
  [[nodiscard]] bool waits() const { return clock.waits_until().has_value(); }

  node::cluster_clock clock{toy_member(0).id()};
  coro::time_point now;
  std::uint64_t calendar_ms = 0;
  std::uint64_t round = 0;
};

} // namespace

TEST_CASE("a member whose calendar jumps signs the time of the others, also if one is silent") {
  clock_rig r(right_ms);
  r.hear({right_ms, right_ms + 700});
  CHECK_FALSE(r.waits());
  r.jump_to(right_ms + day_ms);
  CHECK(r.waits());
  CHECK(r.clock.now_ms() == right_ms);
  r.hear({right_ms, right_ms, right_ms});
  CHECK_FALSE(r.waits());
  CHECK(r.clock.now_ms() == right_ms + 1);
  r.jump_to(right_ms - day_ms);
  r.hear({right_ms, right_ms});
  r.wait(2000);
  CHECK(r.clock.now_ms() == right_ms + 2001);
}

TEST_CASE("one wrong calendar is never signed, whichever answers are lost") {
  sim::prng dice(1);
  clock_rig r(right_ms);
  std::uint64_t true_ms = right_ms;
  int corrected = 0;
  for (int step = 0; step < 5000; ++step) {
    if (dice.per_mille(100)) r.calendar_ms = true_ms + dice.below(2) * day_ms;
    const std::uint64_t ms = dice.below(1500);
    r.wait(ms);
    true_ms += ms;
    if (r.clock.wants_round()) {
      r.ask();
      r.hear(std::vector(dice.below(4), true_ms));
    }
    if (r.waits()) continue;
    REQUIRE(r.clock.now_ms() - true_ms <= 1);
    corrected += r.calendar_ms != true_ms ? 1 : 0;
  }
  CHECK(corrected > 500);
}

TEST_CASE("a right calendar stays") {
  clock_rig r(right_ms);
  SUBCASE("against Byzantine answers") {
    r.hear({UINT64_MAX, 0, right_ms});
  }
  SUBCASE("against half of the weight") {
    r.hear({right_ms + day_ms, right_ms + day_ms, right_ms});
  }
  SUBCASE("against slow answers") {
    r.wait(8000);
    r.hear({right_ms, right_ms, right_ms});
  }
  SUBCASE("against slow questions") {
    r.wait(8000);
    r.hear({r.calendar_ms, r.calendar_ms, r.calendar_ms});
  }
  SUBCASE("against answers of an earlier round") {
    --r.round;
    r.hear({1, 1, 1});
    ++r.round;
    r.hear({right_ms, right_ms});
  }
  CHECK_FALSE(r.waits());
  CHECK(r.clock.now_ms() == r.calendar_ms);
}

} // namespace quorumd::test::cluster_clock_test
