#include "daemon/node/control/members/membership_guard.hpp"

#include "tests/daemon/node/members_world.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::node::test::membership_guard_test {
namespace {

struct guard_rig : members_world {
  fake_registry streams;
  membership_guard guard{turns, options.self, core, soft, peers, state, ready, streams, 60};
};

} // namespace

TEST_CASE("membership guard: refuses a member that comes with another data directory") {
  guard_rig r;
  r.lead();
  r.apply(entry_kind::incarnations, membership::encode(n2, incarnation(22)));
  r.meet(n2, incarnation(22));
  r.guard.check();
  CHECK(r.streams.refused.empty());
  r.meet(n2, incarnation(23));
  r.guard.check();
  r.guard.check();
  CHECK(r.streams.refused.size() == 1);
  CHECK(r.peers[n2].refused);
}

// If the log cannot tell it, because the others refuse its streams, they do.
TEST_CASE("membership guard: a node that was removed refuses requests first, and stops some time later") {
  guard_rig r;
  r.guard.told_removed(log_index(7));
  CHECK(r.guard.maintain(10));
  CHECK(r.guard.is_removed());
  CHECK(r.guard.removal() == "n1 was removed from cluster test (its members as of entry 7 refuse it)");
  CHECK_FALSE(r.guard.maintain(69));
  CHECK(r.ended.reasons.empty());
  CHECK_FALSE(r.guard.maintain(70));
  REQUIRE(r.ended.reasons.size() == 1);
  CHECK(r.ended.reasons[0].contains("quorumd member add n1=HOST:PORT"));
}

TEST_CASE("membership guard: a node that has a leader is a member, whatever a stranger says") {
  guard_rig r;
  r.lead();
  r.guard.told_removed(log_index(7));
  CHECK_FALSE(r.guard.maintain(10));
  CHECK_FALSE(r.guard.is_removed());
}

} // namespace quorumd::node::test::membership_guard_test
