#include "daemon/node/raft/members/feature_levels.hpp"

#include "tests/daemon/node/members_world.hpp"

#include <string>

namespace quorumd::node::test {
namespace {

struct level_rig : members_world {
  feature_levels levels{context, tracker};
  level_rig() {
    lead();
    levels.began_to_lead(0);
  }
};

} // namespace

// After that, the cluster cannot go back to a version without the feature.
TEST_CASE("feature levels: a level is raised once all members support it") {
  level_rig r;
  SUBCASE("a member that has not connected may do so in a moment") {
    CHECK(r.levels.raise(kv::lease_level, 10).empty());
    CHECK(r.log.take<kv::raise_level>().empty());
    const std::string why = r.levels.raise(kv::lease_level, 1000);
    CHECK(why.find("n2 was not met yet") == 0);
  }
  SUBCASE("an older version has to be upgraded") {
    r.meet(n2, wire::feature_sessions);
    CHECK(r.levels.raise(kv::lease_level, 10).find("n2 runs a version that knows no leases") == 0);
    CHECK(r.log.take<kv::raise_level>().empty());
  }
  SUBCASE("a version with users cannot read large requests") {
    r.meet(n2, wire::feature_large_requests - 1);
    CHECK(r.levels.raise(kv::large_level, 10).find("n2 runs a version that knows no requests above") == 0);
  }
  SUBCASE("all support it") {
    r.meet(n2, wire::feature_sessions | wire::feature_leases);
    CHECK(r.levels.raise(kv::lease_level, 10).empty());
    CHECK(r.levels.raise(kv::lease_level, 11).empty());
    const auto raised = r.log.take<kv::raise_level>();
    REQUIRE(raised.size() == 1); // once a term
    CHECK(raised[0].level == kv::lease_level);
  }
}

} // namespace quorumd::node::test
