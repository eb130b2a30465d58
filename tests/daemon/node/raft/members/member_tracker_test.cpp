#include "daemon/node/raft/members/member_tracker.hpp"

#include "tests/daemon/node/members_world.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::node::test::member_tracker_test {
namespace {

struct tracker_rig : members_world {
  [[nodiscard]] std::vector<std::string> reachable() const {
    std::vector<std::string> names;
    for (const wire::member& m : tracker.reachable()) names.push_back(m.name);
    return names;
  }
  /// The log says who the members are, and the core and the state follow.
  void change(const roster& to) {
    REQUIRE(core.change_members(to.members, encode_details(to.records)).has_value());
    settle();
    tracker.core_changed();
  }
};

} // namespace

TEST_CASE("member tracker: a removed member stays reachable until it had time to learn of its removal") {
  tracker_rig r;
  r.lead();
  r.tracker.follow(0);
  CHECK(r.reachable() == std::vector<std::string>{"n1", "n2"});
  roster next = members_world::two_members();
  next.members.learners.clear();
  next.records.erase(n2);
  r.change(next);
  r.tracker.follow(100);
  CHECK(r.reachable() == std::vector<std::string>{"n1", "n2"});
  CHECK_FALSE(r.tracker.forget_removed(159));
  CHECK(r.reachable().size() == 2);
  CHECK(r.tracker.forget_removed(160));
  CHECK(r.reachable() == std::vector<std::string>{"n1"});
}

TEST_CASE("member admin: a committed change succeeds although a snapshot and an election follow at once") {
  members_world r;
  r.lead();
  request_errc outcome = request_errc::timeout;
  r.on_loop([&] {
    r.admin.change({.action = client::member_action::remove, .members = {{.name = "n2"}}}, coro::time_point::max(),
                   [&](const member_answer& a) { outcome = a.error; });
  });
  r.settle();
  r.tracker.core_changed();
  r.admin.members_changed();
  const log_index last = r.core.last_index();
  const term led = r.core.soft().term;
  r.core.compacted({.index = last, .term = led, .members = r.core.members()}, last.next());
  r.core.step(n2, raft::heartbeat{.term = led.next()});
  REQUIRE(r.core.first_index() > last);
  REQUIRE(r.core.soft().term > led);
  r.admin.maintain(r.time.now(), 0);
  CHECK(outcome == request_errc::none);
}

} // namespace quorumd::node::test::member_tracker_test
