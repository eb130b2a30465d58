#include "daemon/node/control/members/member_memory.hpp"
#include "tests/daemon/node/members_world.hpp"

#include <chrono>

namespace quorumd::node::test::member_memory_test {

TEST_CASE("member memory: the smallest voter with data sets the capacity") {
  memory_budget budget;
  fake_transport transport;
  struct : status_source {
    roster nobody;
    [[nodiscard]] const roster& listed() const override { return nobody; }
    [[nodiscard]] client::status_row own_row() const override { return {}; }
  } source;
  member_memory memory({.self = n1, .budget = budget, .transport = transport, .source = source});
  roster members = members_world::two_members();
  coro::time_point now;
  transport.up = {n2};
  memory.stream_began(n2);
  CHECK(transport.sent.empty());

  client::status_row small;
  small.memory_bytes = 3000;
  memory.heard(now, n2, small);
  budget.heap().set_limit(9000);
  budget.resized(0, 1000);
  memory.maintain(now, members);
  CHECK(transport.take<wire::status_answer>().size() == 1);
  CHECK(budget.free_bytes() == 2000); // n2 is a learner
  CHECK(budget.must_wait(2000));
  members.members.voters = {n1, n2};
  memory.maintain(now, members);
  CHECK(budget.objection().contains("that n2 can hold"));

  SUBCASE("until keys are deleted") {
    budget.resized(1000, 999);
  }
  SUBCASE("unless it is a witness") {
    members.records[n2].witness = true;
  }
  SUBCASE("until it returns without a limit") {
    memory.stream_began(n2);
    CHECK(transport.take<wire::status_query>().size() == 1);
    memory.heard(now, n2, {});
  }
  SUBCASE("until it has been down for long") {
    transport.up.clear();
    now += member_memory::absence_max;
    memory.maintain(now, members);
    CHECK(budget.is_full());
    now += std::chrono::seconds(1);
  }
  memory.maintain(now, members);
  CHECK_FALSE(budget.is_full());
}

TEST_CASE("member memory: a voter that is short of memory stops the puts while it is connected") {
  memory_budget budget;
  fake_transport transport;
  struct : status_source {
    roster nobody;
    [[nodiscard]] const roster& listed() const override { return nobody; }
    [[nodiscard]] client::status_row own_row() const override { return {}; }
  } source;
  member_memory memory({.self = n1, .budget = budget, .transport = transport, .source = source});
  roster members = members_world::two_members();
  members.members.voters = {n1, n2};
  transport.up = {n2};
  client::status_row row;
  row.memory_bytes = 3000;
  row.memory_short = true;
  memory.heard({}, n2, row);
  memory.maintain({}, members);
  CHECK(budget.must_wait(0));
  const coro::time_point later = coro::time_point() + heap_pressure::exhausted_after;
  memory.maintain(later, members);
  CHECK(budget.objection().starts_with("n2 has nearly reached its memory limit"));

  SUBCASE("and has not recovered") {
    row.memory_short = false;
    memory.heard({}, n2, row);
  }
  SUBCASE("and no longer") {
    transport.up.clear();
  }
  memory.maintain(later, members);
  CHECK_FALSE(budget.is_full());
  CHECK_FALSE(budget.must_wait(0));
}

} // namespace quorumd::node::test::member_memory_test
