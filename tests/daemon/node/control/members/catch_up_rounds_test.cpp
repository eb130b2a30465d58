#include "daemon/node/control/members/catch_up_rounds.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quorumd::node::test::catch_up_rounds_test {
namespace {

using namespace std::chrono_literals;

constexpr node_id four(4);

/// A log that grows by an entry a millisecond, looked at every 50 ms.
struct growing {
  catch_up_rounds rounds;
  coro::time_point now{std::chrono::hours(1)};

  [[nodiscard]] std::uint64_t end() const { return static_cast<std::uint64_t>(now.time_since_epoch() / 1ms); }
  bool look(std::uint64_t match) {
    now += 50ms;
    return rounds.look(four, log_index(match), {.committed = log_index(end() - 5), .end = log_index(end())}, now);
  }
  /// Whether the learner counted as caught up at any look, being so many entries behind.
  bool ever(coro::duration length, std::uint64_t behind) {
    bool any = false;
    for (const coro::time_point until = now + length; now < until;) any = look(end() + 50 - behind) || any;
    return any;
  }
};

} // namespace

TEST_CASE("a learner that is behind by its distance has caught up, and one that is behind by more has not") {
  for (const std::uint64_t behind : {0, 60, 200, 900}) CHECK(growing().ever(3s, behind));
  for (const std::uint64_t behind : {1200, 100'000}) CHECK_FALSE(growing().ever(60s, behind));
}

TEST_CASE("a learner that holds what a quorum holds has caught up, however long its rounds take") {
  catch_up_rounds rounds;
  coro::time_point now{1h};
  std::uint64_t end = 100;
  const auto look = [&](std::uint64_t match) {
    now += 1250ms;
    end += 100;
    return rounds.look(four, log_index(match), {.committed = log_index(end - 50), .end = log_index(end)}, now);
  };
  CHECK_FALSE(look(end));
  for (int i = 0; i < 10; ++i) CHECK(look(end - 50));
  for (int i = 0; i < 10; ++i) CHECK_FALSE(look(end - 51));
}

TEST_CASE("a learner that stops or loses its disk has not caught up any more") {
  growing g;
  REQUIRE(g.ever(3s, 100));
  SUBCASE("it holds nothing") {
    CHECK_FALSE(g.look(0));
  }
  SUBCASE("it gets nothing new") {
    const std::uint64_t match = g.end();
    for (int i = 0; i < 40; ++i) (void)g.look(match);
    CHECK_FALSE(g.look(match));
  }
  SUBCASE("it was a voter for an hour, and has only the entries from before") {
    const std::uint64_t match = g.end();
    g.rounds.keep_only({});
    g.now += 1h;
    CHECK_FALSE(g.look(match));
    CHECK_FALSE(g.look(match));
  }
  SUBCASE("another leads, which begins with a round of its own") {
    g.rounds.clear();
    CHECK_FALSE(g.look(g.end()));
  }
}

} // namespace quorumd::node::test::catch_up_rounds_test
