#include "harness.hpp"

#include <doctest/doctest.h>

namespace transfer_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

// The target holds no pre-vote, and its vote requests bypass leases.
TEST_CASE("case 75: a caught-up target is told to campaign now; a lagging one catches up first") {
  cluster c(3);
  c.elect(1);
  bool told = false;
  c.drop = [&](const envelope& e) {
    told = told || std::holds_alternative<timeout_now>(e.message);
    return false;
  };
  CHECK(c[1].transfer_leadership(id(2)));
  c.pump(1);
  CHECK(told);
  c.settle();
  REQUIRE(c[2].soft().serving);

  told = false;
  c.isolate(3);
  CHECK(c.propose(2, "missing at 3"));
  c.settle();
  CHECK(c[2].transfer_leadership(id(3)));
  c.settle();
  CHECK_FALSE(told);
  c.heal();
  c[2].unreachable(id(3));
  c.run(6);
  CHECK(told);
  CHECK(c[3].soft() == soft_state{role::leader, id(3), term(3), true});
  CHECK(c.at(3).commands == std::vector<std::string>{"missing at 3"});
}

// With new proposals the target would never catch up. A dead target must not stop the group for long.
TEST_CASE("case 76: proposals are refused during a transfer, which is given up after an election timeout") {
  cluster c(3);
  c.elect(1);
  c.isolate(3);
  CHECK(c[1].transfer_leadership(id(3)));
  std::vector<proposal> batch;
  batch.push_back(make_proposal("a"));
  CHECK(c[1].propose(batch).error() == propose_error::transferring);
  c.run(29);
  CHECK(c[1].propose(batch).error() == propose_error::transferring);
  c.run(1);
  CHECK(c[1].propose(batch).has_value());
  c.settle();
  CHECK(c.at(2).commands == std::vector<std::string>{"a"});
}

// The transfer has no effect, and the caller is told.
TEST_CASE("case 77: a transfer to oneself, to an unknown node or by a follower is refused") {
  cluster c(3);
  c.elect(1);
  CHECK_FALSE(c[1].transfer_leadership(id(1)));
  CHECK_FALSE(c[1].transfer_leadership(id(7)));
  CHECK_FALSE(c[1].transfer_leadership(node_id()));
  CHECK_FALSE(c[2].transfer_leadership(id(3)));
  CHECK(c.propose(1, "a"));

  // A refused transfer does not end one that is under way.
  c.isolate(3);
  CHECK(c[1].transfer_leadership(id(3)));
  CHECK_FALSE(c[1].transfer_leadership(id(1)));
  CHECK_FALSE(c[1].transfer_leadership(id(7)));
  CHECK_FALSE(c.propose(1, "b"));
}

// Node 4 is a learner, so it cannot be elected, even if it is up to date.
TEST_CASE("case 77: a transfer to a learner is refused") {
  initial_state state = state_with(3);
  state.start.members.learners = {id(4)};
  subject s(options_of(1), state);
  s.win(3);
  s.c.step(id(4), accepted(1, 1));
  CHECK_FALSE(s.c.transfer_target());
  CHECK_FALSE(s.c.transfer_leadership(id(4)));
  CHECK(all_of<timeout_now>(s.settle()).empty());
  std::vector<proposal> batch;
  batch.push_back(make_proposal("a"));
  CHECK(s.c.propose(batch).has_value());

  // A learner would not campaign either.
  subject learner(options_of(4), state);
  learner.c.step(id(1), timeout_now{term(1)});
  CHECK(learner.c.soft().role == role::follower);
  CHECK(all_of<vote_request>(learner.settle()).empty());
}

// A snapshot contained a configuration without node 3.
TEST_CASE("case 77: a transfer to a removed member is refused") {
  subject s(options_of(1), state_with(3));
  snapshot_mark mark{.index = log_index(5), .term = term(1), .members = voters(2)};
  s.c.step(id(2), install_snapshot{.term = term(1), .mark = mark});
  s.settle();
  s.c.applied(log_index(5));
  s.win(2);
  CHECK_FALSE(s.c.transfer_leadership(id(3)));
  CHECK(s.c.transfer_leadership(id(2)));

  // Node 3 does not campaign either when it is asked to.
  subject removed(options_of(3), state_with(3));
  removed.c.step(id(2), install_snapshot{.term = term(1), .mark = mark});
  removed.settle();
  removed.c.step(id(2), timeout_now{term(1)});
  CHECK(removed.c.soft().role == role::follower);
  CHECK(all_of<vote_request>(removed.settle()).empty());
}

// The transfer to this voter takes the shortest time.
TEST_CASE("the transfer target is the most advanced voter that answered lately") {
  cluster c(3);
  c.elect(1);
  c.at(2).slow_disk = true;
  CHECK(c.propose(1, "a"));
  c.settle();
  CHECK(c[1].transfer_target() == id(3));
  c.isolate(3);
  c.run(35);
  CHECK(c[1].transfer_target() == id(2));
  CHECK_FALSE(c[2].transfer_target());
}

// A corrupt member would not lead, or it would lead with a wrong state.
TEST_CASE("a leader that steps down never chooses a corrupt member") {
  cluster c(4);
  c.elect(1);
  c[1].set_unfit({id(2), id(4)});
  CHECK(c[1].transfer_target() == id(3));
  REQUIRE(c[1].change_members(these({2, 3, 4}), {}).has_value());
  c.settle();
  CHECK(c[3].soft().serving);
}

TEST_CASE("transfer: an unfit node that wins again gives the next successor twice the time") {
  subject s(options_of(1), state_with(3));
  s.c.set_unfit({id(1)});
  const std::uint32_t timeout = options_of(1).election_ticks;
  std::uint64_t won = 0;
  const auto expect_yield = [&](std::uint32_t timeouts) {
    s.win(3);
    ++won;
    s.c.step(id(2), accepted(2 * won - 1, won));
    REQUIRE(s.c.transfer_leadership(id(2)));
    s.c.step(id(2), heartbeat_response{.term = term(2 * won), .round = 0});
    s.settle();
    s.tick(timeouts * timeout - 1);
    CHECK(s.c.soft().role == role::follower);
    s.tick(1);
    CHECK(s.c.soft().role == role::pre_candidate);
  };
  for (const std::uint32_t timeouts : {8U, 16U, 32U, 64U, 64U}) expect_yield(timeouts);
  s.tick(64 * timeout);
  expect_yield(8);
}

TEST_CASE("transfer: an unfit node campaigns as usual once its successor has committed") {
  cluster c(3);
  c.elect(1);
  c[1].set_unfit({id(1)});
  REQUIRE(c[1].transfer_leadership(id(2)));
  c.settle();
  c.run(options_of(1).election_ticks);
  REQUIRE(c[2].soft().serving);
  c.isolate(1);
  c.run(2 * options_of(1).election_ticks);
  CHECK(c[1].soft().role == role::pre_candidate);
}

TEST_CASE("transfer: an unfit node gives its successor more than one election timeout") {
  for (const bool is_unfit : {false, true}) {
    subject s(options_of(1), state_with(3));
    if (is_unfit) s.c.set_unfit({id(1)});
    s.win(3);
    s.c.step(id(2), accepted(1, 1));
    REQUIRE(s.c.transfer_leadership(id(2)));
    s.c.step(id(2), heartbeat_response{.term = term(2), .round = 0});
    s.settle();
    s.tick(3 * options_of(1).election_ticks);
    CHECK((s.c.soft().role == role::follower) == is_unfit);
    s.tick(8 * options_of(1).election_ticks);
    CHECK(s.c.soft().role == role::pre_candidate);
  }
}

} // namespace transfer_test
