#include "daemon/node/raft/members/member_tracker.hpp"

#include "tests/daemon/node/members_world.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::node::test {
namespace {

struct tracker_rig : members_world, coro::fatal_hook {
  std::vector<std::string> reachable;
  std::vector<std::string> refused;
  std::vector<std::string> fatal_reasons;
  member_tracker tracker{{.joined_at = {}, .recovered = {}, .goodbye_ticks = 60},
                         {.self = self,
                          .core = core,
                          .soft = soft,
                          .state = state,
                          .admin = admin,
                          .peers = peers,
                          .observer = *this,
                          .fatal = *this,
                          .refuse = [this](node_id, const std::string& why) { refused.push_back(why); },
                          .changed =
                              [this](const membership&, const std::vector<wire::member>& all) {
                                reachable.clear();
                                for (const wire::member& m : all) reachable.push_back(m.name);
                              }}};

  void fatal(coro::fatal_cause, const std::string& reason) override { fatal_reasons.push_back(reason); }
  /// The log says who the members are, and the core and the state follow.
  void change(const roster& to) {
    REQUIRE(core.change_members(to.members, encode_details(to.records)).has_value());
    settle();
    admin.members_changed();
  }
};

} // namespace

TEST_CASE("member tracker: a removed member stays reachable until it had time to learn of its removal") {
  tracker_rig r;
  r.lead();
  r.tracker.follow(0);
  CHECK(r.reachable == std::vector<std::string>{"n1", "n2"});
  roster next = members_world::two_members();
  next.members.learners.clear();
  next.records.erase(n2);
  r.change(next);
  r.tracker.follow(100);
  CHECK(r.reachable == std::vector<std::string>{"n1", "n2"});
  CHECK_FALSE(r.tracker.maintain(159));
  CHECK(r.reachable.size() == 2);
  CHECK_FALSE(r.tracker.maintain(160));
  CHECK(r.reachable == std::vector<std::string>{"n1"});
  CHECK_FALSE(r.tracker.is_removed());
}

TEST_CASE("member tracker: refuses a member that comes with another data directory") {
  tracker_rig r;
  r.lead();
  r.apply(entry_kind::incarnations, membership::encode(n2, incarnation(22)));
  r.meet(n2, 0, incarnation(22));
  r.tracker.check();
  CHECK(r.refused.empty());
  r.meet(n2, 0, incarnation(23));
  r.tracker.check();
  r.tracker.check();
  CHECK(r.refused.size() == 1);
  CHECK(r.peers[n2].refused);
}

// If the log cannot tell it, because the others refuse its streams, they do.
TEST_CASE("member tracker: a node that was removed refuses requests first, and stops some time later") {
  tracker_rig r;
  r.tracker.follow(0);
  r.tracker.told_removed(log_index(7));
  CHECK(r.tracker.maintain(10));
  CHECK(r.tracker.is_removed());
  CHECK(r.tracker.removal() == "n1 was removed from cluster test (its members as of entry 7 refuse it)");
  CHECK_FALSE(r.tracker.maintain(69));
  CHECK(r.fatal_reasons.empty());
  CHECK_FALSE(r.tracker.maintain(70));
  REQUIRE(r.fatal_reasons.size() == 1);
  CHECK(r.fatal_reasons[0].find("quorumd member add n1=HOST:PORT") != std::string::npos);
}

TEST_CASE("member tracker: a node that has a leader is a member, whatever a stranger says") {
  tracker_rig r;
  r.lead();
  r.tracker.told_removed(log_index(7));
  CHECK_FALSE(r.tracker.maintain(10));
  CHECK_FALSE(r.tracker.is_removed());
}

} // namespace quorumd::node::test
