#include "tests/sim/checkers/patience_checker.hpp"

#include <doctest/doctest.h>

namespace quorumd::sim::patience_checker_test {

using namespace std::chrono_literals;

TEST_CASE("the patience checker finds broken bounds, rare heartbeats and a quick fall") {
  patience_checker c;
  raft::soft_state soft{.role = raft::role::follower, .leader = node_id(2), .term = term(1)};
  const auto fine = [&](std::chrono::microseconds patience, coro::duration at, std::chrono::microseconds beat = 10ms) {
    const client::timing_report t{.patience = patience, .heartbeat = beat, .advised = patience};
    return c.look({.least = 100ms, .most = 1s, .minute = 1min, .tick = 10ms}, t, soft, coro::time_point(at)).empty();
  };
  CHECK_FALSE(fine(90ms, 0s));
  CHECK_FALSE(fine(2s, 0s));
  CHECK_FALSE(fine(200ms, 0s, 50ms));
  CHECK(fine(1s, 0s));
  CHECK(fine(900ms, 1min));
  CHECK_FALSE(fine(500ms, 2min));
  soft.leader = node_id(3);
  CHECK(fine(300ms, 2min));
}

} // namespace quorumd::sim::patience_checker_test
