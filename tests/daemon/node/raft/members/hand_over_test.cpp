#include "daemon/node/raft/members/hand_over.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <vector>

namespace quorumd::node::test::hand_over_test {
namespace {

using namespace std::chrono_literals;

constexpr coro::time_point first_asked{std::chrono::hours(1)};

/// The first of 2, 3 and 4 that is not named.
node_id first_but(std::span<const node_id> except) {
  for (const std::uint64_t n : {2, 3, 4})
    if (!std::ranges::contains(except, node_id(n))) return node_id(n);
  return {};
}

} // namespace

TEST_CASE("each successor has its time, and is not asked again after that") {
  hand_over h(1s);
  CHECK(h.next(first_asked, first_but) == node_id(2));
  CHECK(h.next(first_asked + 999ms, first_but) == node_id(2));
  CHECK(h.next(first_asked + 1s, first_but) == node_id(3));
  CHECK(h.next(first_asked + 2s, first_but) == node_id(4));
  CHECK(h.next(first_asked + 3s, first_but) == node_id());
  CHECK(h.next(first_asked + 4s, first_but) == node_id());
}

} // namespace quorumd::node::test::hand_over_test
