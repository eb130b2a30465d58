#include "daemon/node/control/leaders/witness_rule.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::witness_rule_test {

TEST_CASE("a group leaves the witness to the leader of group 1, but not for ever") {
  const node_id self(1);
  const node_id other(2);
  witness_rule rule;
  witness_rule::view v{.self = self, .leader = self, .first_leader = self};
  CHECK_FALSE(rule.ignores_witnesses(v, 100, 1));
  SUBCASE("group 1 moves away") {
    v.first_leader = other;
    CHECK(rule.ignores_witnesses(v, 101, 1));
    CHECK_FALSE(rule.ignores_witnesses(v, 100 + witness_rule::grace_timeouts, 1));
  }
  SUBCASE("a slow write extends the period, up to a limit") {
    v.first_leader = {};
    v.write_ticks = 100 * witness_rule::write_ticks_most;
    CHECK(rule.ignores_witnesses(v, 101, 1));
    v.write_ticks = 0;
    const std::uint64_t end = 100 + witness_rule::grace_timeouts * (1 + witness_rule::write_ticks_most);
    CHECK(rule.ignores_witnesses(v, end - 1, 1));
    CHECK_FALSE(rule.ignores_witnesses(v, end, 1));
  }
  SUBCASE("a slow write after the period does not resume it") {
    v.first_leader = other;
    v.write_ticks = 50;
    CHECK_FALSE(rule.ignores_witnesses(v, 100 + witness_rule::grace_timeouts, 1));
  }
  SUBCASE("the other member has long been behind") {
    v.has_sole_copy = true;
    CHECK_FALSE(rule.ignores_witnesses(v, 200, 1));
    v.first_leader = other;
    CHECK_FALSE(rule.ignores_witnesses(v, 201, 1));
  }
  SUBCASE("the witness comes late") {
    v = {.self = self, .leader = {}, .first_leader = {}, .reaches_witness = false};
    CHECK(rule.ignores_witnesses(v, 200, 1));
    v.reaches_witness = true;
    CHECK(rule.ignores_witnesses(v, 201, 1));
  }
}

} // namespace quorumd::node::witness_rule_test
