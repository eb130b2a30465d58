#include "daemon/node/control/leaders/transfer_backoff.hpp"

#include <doctest/doctest.h>

#include <cstdint>

namespace transfer_backoff_test {

using namespace quorumd;
using node::transfer_backoff;

TEST_CASE("transfers to a member that gives the leadership back wait ever longer, until one succeeds") {
  const node_id self(1);
  const node_id weak(2);
  transfer_backoff backoff;
  std::uint64_t now = 1;
  const auto wait_after_leading_for = [&](std::uint64_t ticks) {
    backoff.tried(weak, now);
    backoff.look(self, now += 5); // the transfer is in flight
    backoff.look(weak, now += ticks);
    backoff.look(self, ++now);
    CHECK(backoff.allows(node_id(3), now));
    CHECK(backoff.allows_urgent(weak, now + 1000));
    const std::uint64_t from = now;
    while (!backoff.allows(weak, now)) ++now;
    return now - from;
  };
  for (const std::uint64_t wait : {0U, 1000U, 2000U, 4000U, 8000U, 16'000U, 30'000U, 30'000U})
    CHECK(wait_after_leading_for(300) == wait);
  CHECK(wait_after_leading_for(transfer_backoff::trial_ticks) == 0);
  CHECK(wait_after_leading_for(300) == 0);
}

TEST_CASE("a member that is passed over may still take over from a leader with a full volume") {
  transfer_backoff backoff;
  backoff.pass_over(node_id(2), 10);
  CHECK(!backoff.allows(node_id(2), 1009));
  CHECK(backoff.allows(node_id(2), 1010));
  CHECK(backoff.allows_urgent(node_id(2), 10));
}

} // namespace transfer_backoff_test
