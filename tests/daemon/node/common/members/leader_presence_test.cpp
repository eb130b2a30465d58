#include "daemon/node/common/members/leader_presence.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace leader_presence_test {

using namespace quorumd;
using namespace std::chrono_literals;

TEST_CASE("a leader is missed after three election timeouts, but three seconds at least") {
  const coro::time_point start = coro::time_point() + 1h;
  for (const auto& [timeout, patience] : {std::pair(300ms, 3000ms), std::pair(2000ms, 6000ms)}) {
    node::leader_presence p(timeout);
    CHECK_FALSE(p.known());
    p.lost(start);
    CHECK_FALSE(p.known());
    CHECK_FALSE(p.missed(start + patience - 1ms));
    CHECK(p.missed(start + patience));
    p.found();
    CHECK(p.known());
    CHECK_FALSE(p.missed(start + 24h));
  }
}

} // namespace leader_presence_test
