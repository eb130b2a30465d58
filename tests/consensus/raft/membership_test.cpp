#include "harness.hpp"

#include <doctest/doctest.h>

namespace membership_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

// The entry needed two of three voters. With two voters, the leader and one other must hold it; with one, only the
// leader.
TEST_CASE("case 52: removing a voter shrinks the quorum and commits what waited") {
  cluster c(3);
  c.elect(1);
  c.isolate(3);
  CHECK(c.change(1, these({1, 2})) == change_error::none);
  c.settle();
  CHECK(members_of(c, 1) == "1 2");
  CHECK(c.propose(1, "a"));
  c.settle();
  CHECK(c.at(1).commands == std::vector<std::string>{"a"});
  CHECK(c.at(2).commands == std::vector<std::string>{"a"});
}

// The leader is alone. The new configuration commits the entries that it had written and could not commit.
TEST_CASE("case 52: waiting entries are committed with a configuration that needs fewer voters") {
  subject s(options_of(1), state_with(2));
  s.win(2);
  s.c.step(id(2), accepted(1, 1));
  s.settle();
  REQUIRE(s.c.commit() == log_index(1));
  std::vector<proposal> batch;
  batch.push_back(make_proposal("a"));
  REQUIRE(s.c.propose(batch).has_value());
  REQUIRE(s.c.change_members(these({1}), {}).has_value());
  s.settle();
  CHECK(s.c.commit() == log_index(1)); // both halves are needed, and node 2 is missing
  s.c.step(id(2), accepted(1, 3));
  s.settle();
  CHECK(s.c.commit() == log_index(4)); // the entry that left the joint configuration needs only node 1
}

TEST_CASE("case 60: joint and learner configurations are restored from a snapshot") {
  configuration joint = these({1, 4}, {3});
  joint.outgoing = {id(1), id(2), id(3)};
  for (const configuration& restored : {joint, these({1, 2}, {3, 5})}) {
    subject s(options_of(3), state_with(3));
    const snapshot_mark mark{.index = log_index(9), .term = term(2), .members = restored};
    s.c.step(id(2), install_snapshot{.term = term(2), .mark = mark});
    s.settle();
    CHECK(s.c.members() == restored);
    CHECK(s.c.members_entry() == nullptr);
    CHECK(s.c.members_at(log_index(9)) == restored);
  }
}

// The node no longer votes, so it never campaigns. It still accepts entries.
TEST_CASE("case 60: a voter that is restored as a learner is accepted") {
  subject s(options_of(3), state_with(3));
  const snapshot_mark mark{.index = log_index(9), .term = term(2), .members = these({1, 2}, {3})};
  s.c.step(id(1), install_snapshot{.term = term(2), .mark = mark});
  s.settle();
  s.c.applied(log_index(9));
  s.tick(1000);
  CHECK(s.c.soft().role == role::follower);
  CHECK(all_of<vote_request>(s.settle()).empty());
  append_request next{.term = term(2),
                      .prev_index = log_index(9),
                      .prev_term = term(2),
                      .commit = log_index(10),
                      .round = 1,
                      .entries = make_entries(10, {2})};
  s.c.step(id(1), next);
  const auto answers = all_of<append_response>(s.settle());
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].second.match == log_index(10));
}

// From {1,2,3} to {1,4,5}: during the change, two nodes of each half must agree.
TEST_CASE("case 63: both majorities for commits") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({2, 3}); // the new half answers, the old one does not
  CHECK(c.change(1, these({1, 4, 5})) == change_error::none);
  c.settle();
  CHECK(members_of(c, 1) == "1 4 5 <- 1 2 3");
  CHECK(members_of(c, 4) == "1 4 5 <- 1 2 3");
  CHECK(c[1].changing_members());
  CHECK(c[1].commit() < c[1].members_entry()->index());

  c.drop = no_appends_to({4, 5});
  c[1].unreachable(id(2));
  c.run(10); // now the old half has it too; the entry that leaves the joint configuration needs only the new half
  CHECK(members_of(c, 1) == "1 4 5");
  CHECK(members_of(c, 4) == "1 4 5 <- 1 2 3");
  CHECK(c[1].changing_members());
  c.drop = nullptr;
  c.run(10);
  CHECK(members_of(c, 1) == "1 4 5");
  CHECK_FALSE(c[1].changing_members());
}

TEST_CASE("case 63: the old half alone commits nothing") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({4, 5});
  CHECK(c.change(1, these({1, 4, 5})) == change_error::none);
  c.settle();
  CHECK(c.propose(1, "a"));
  c.settle();
  CHECK(c.at(1).commands.empty());
  c.drop = nullptr;
  c.run(10);
  CHECK(c.at(5).commands == std::vector<std::string>{"a"});
}

TEST_CASE("case 63: both majorities for votes") {
  configuration joint = these({1, 4, 5});
  joint.outgoing = {id(1), id(2), id(3)};
  initial_state state = state_with(3);
  state.start.members = joint;
  const auto votes_of = [&](std::vector<std::uint64_t> granting) {
    subject s(options_of(1), state);
    s.tick_until(role::pre_candidate);
    s.settle();
    for (const std::uint64_t n : granting)
      s.c.step(id(n), vote_response{.term = term(1), .pre_vote = true, .granted = true});
    s.settle();
    for (const std::uint64_t n : granting)
      s.c.step(id(n), vote_response{.term = term(1), .pre_vote = false, .granted = true});
    s.settle();
    return s.c.soft().role == role::leader;
  };
  CHECK_FALSE(votes_of({4, 5}));
  CHECK_FALSE(votes_of({2, 3}));
  CHECK(votes_of({2, 4}));
}

TEST_CASE("case 64: a joint configuration is left automatically") {
  cluster c(4, these({1, 2, 3}));
  c.elect(1);
  const log_index before = c[1].last_index();
  CHECK(c.change(1, these({1, 2, 3, 4})) == change_error::none);
  c.run(10);
  CHECK(c[1].last_index() == before + 2); // one entry for the joint configuration, and one that leaves it
  for (std::uint64_t n = 1; n <= 4; ++n) CHECK(members_of(c, n) == "1 2 3 4");
}

TEST_CASE("case 64: or on request, once it is committed") {
  cluster c(4, these({1, 2, 3}), [](options& o) { o.auto_leave = false; });
  c.elect(1);
  CHECK(c[1].leave_joint() == change_error::invalid);
  c.drop = no_appends_to({2, 3});
  CHECK(c.change(1, these({1, 2, 3, 4})) == change_error::none);
  c.settle();
  CHECK(c[1].leave_joint() == change_error::pending);
  c.drop = nullptr;
  c.run(20);
  CHECK(members_of(c, 4) == "1 2 3 4 <- 1 2 3");
  CHECK(c.change(1, these({1, 2})) == change_error::pending);
  CHECK(c[2].leave_joint() == change_error::not_leader);
  CHECK(c[1].leave_joint() == change_error::none);
  c.run(10);
  CHECK(members_of(c, 4) == "1 2 3 4");
}

TEST_CASE("case 65: a second pending change is refused") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({2, 3});
  CHECK(c.change(1, these({1, 2, 3}, {4})) == change_error::none); // not joint, and not committed yet
  CHECK(members_of(c, 1) == "1 2 3 + 4");
  CHECK(c.change(1, these({1, 2, 3}, {4, 5})) == change_error::pending);
  c.drop = nullptr;
  c.run(20);
  CHECK(c.change(1, these({1, 2, 3}, {4, 5})) == change_error::none);
}

// The new leader's log contains the change of the former leader, which was not committed.
TEST_CASE("case 65: a new leader scans its tail for a pending change, and finishes it") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({3});
  c.at(2).slow_disk = true;
  CHECK(c.change(1, these({1, 2, 3, 4, 5})) == change_error::none);
  c.settle();
  c.crash(1);
  c.at(2).slow_disk = false;
  c.settle(); // node 2 holds the entry, but no node knows that it is committed
  c.drop = nullptr;
  REQUIRE(c.run_until_leader() == 2);
  c.run(10);
  CHECK(members_of(c, 2) == "1 2 3 4 5");
  CHECK(members_of(c, 5) == "1 2 3 4 5");
}

TEST_CASE("case 65: until then a new leader accepts no other change") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({3});
  CHECK(c.change(1, these({1, 2, 3}, {4})) == change_error::none);
  c.settle();
  c.crash(1);
  c.drop = no_appends_to({3, 4});
  for (int i = 0; i < 500 && c[2].soft().role != role::leader; ++i) c.run(1);
  REQUIRE(c[2].soft().role == role::leader);
  CHECK(c.change(2, these({2, 3})) == change_error::not_ready);
}

// The bug found in 2015: two leaders make single-server changes whose majorities do not overlap. The second leader must
// first commit an entry of its own term. That way it learns of the first leader's change or rules it out.
TEST_CASE("case 66: a change is refused before the leader has committed in its own term") {
  cluster c(3);
  c.drop = no_appends_to({2, 3});
  c.elect(1);
  CHECK_FALSE(c[1].soft().serving);
  CHECK(c.change(1, these({1, 2})) == change_error::not_ready);
  c.drop = nullptr;
  c.run(10);
  CHECK(c.change(1, these({1, 2})) == change_error::none);
}

TEST_CASE("case 67: a truncated configuration rolls back") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  CHECK(c.change(1, these({1, 2, 3}, {4})) == change_error::none);
  c.run(10);
  REQUIRE(members_of(c, 1) == "1 2 3 + 4");
  c.isolate(1);
  CHECK(c.change(1, these({1, 5})) == change_error::none);
  c.settle();
  CHECK(members_of(c, 1) == "1 5 <- 1 2 3");
  c.run(100);
  REQUIRE(c.run_until_leader() != 1);
  c.heal();
  c.run(40);
  CHECK(members_of(c, 1) == "1 2 3 + 4");
  CHECK(c[1].members_entry() != nullptr);
  CHECK(c.propose(c.run_until_leader(), "a"));
  c.run(10);
  CHECK(c.at(1).commands == std::vector<std::string>{"a"});
}

TEST_CASE("case 67: the same after a restart") {
  cluster c(4, these({1, 2, 3}));
  c.elect(1);
  c.isolate(1);
  CHECK(c.change(1, these({1, 4})) == change_error::none);
  c.settle();
  c.crash(1);
  c.restart(1);
  CHECK(members_of(c, 1) == "1 4 <- 1 2 3");
  c[2].campaign();
  REQUIRE(c.run_until_leader() == 2);
  c.heal();
  c.run(100);
  CHECK(members_of(c, 1) == "1 2 3");
}

// The leader completes the change, but its own disk no longer counts.
TEST_CASE("case 68: a removed leader does not count itself, then steps down") {
  cluster c(3);
  c.elect(1);
  c.isolate(3);
  CHECK(c.change(1, these({2, 3})) == change_error::none);
  c.settle();
  CHECK(members_of(c, 1) == "2 3 <- 1 2 3"); // in the new half, only node 2 has it
  CHECK(c[1].commit() < c[1].members_entry()->index());
  CHECK(c[1].soft().role == role::leader);
  c.heal();
  c[1].unreachable(id(3));
  c.run(10);
  CHECK(c[1].soft().role == role::follower);
  CHECK(members_of(c, 1) == "2 3");
  const std::uint64_t next = c.run_until_leader(30); // told to campaign at once
  CHECK((next == 2 || next == 3));
  CHECK(c.propose(next, "a"));
  c.settle();
  CHECK(c.at(2).commands == c.at(3).commands);
}

// Other leaders would commit the entry, and the client would not learn of it.
TEST_CASE("case 68: a leader that its newest configuration removes accepts no proposals") {
  subject s(options_of(1), state_with(3));
  s.win(3);
  s.c.step(id(2), accepted(1, 1));
  s.settle();
  const auto propose = [&s] {
    std::vector<proposal> batch;
    batch.push_back(make_proposal("a"));
    const auto placed = s.c.propose(batch);
    return placed ? propose_error::none : placed.error();
  };
  REQUIRE(s.c.change_members(these({2, 3}), {}).has_value());
  s.settle();
  CHECK(propose() == propose_error::none); // still a voter in the joint configuration
  s.settle();
  for (const std::uint64_t n : {2, 3}) s.c.step(id(n), accepted(1, 3));
  s.settle();
  REQUIRE(s.c.members() == these({2, 3}));
  REQUIRE(s.c.soft().role == role::leader);
  CHECK(propose() == propose_error::transferring);
}

TEST_CASE("case 68: a leader that becomes a learner steps down and keeps learning") {
  cluster c(3);
  c.elect(1);
  CHECK(c.change(1, these({2, 3}, {1})) == change_error::none);
  c.settle();
  CHECK(c[1].soft().role == role::follower);
  const std::uint64_t next = c.run_until_leader(30);
  CHECK(next != 1);
  CHECK(c.propose(next, "a"));
  c.run(10);
  CHECK(c.at(1).commands == std::vector<std::string>{"a"});
}

// All nodes crashed during the change. The next leader first commits its own entry with both halves, and then leaves
// the joint configuration.
TEST_CASE("case 69: a recovered joint configuration commits before it is left") {
  cluster c(5, these({1, 2, 3}));
  c.elect(1);
  c.drop = no_appends_to({4, 5});
  CHECK(c.change(1, these({1, 4, 5})) == change_error::none);
  c.settle();
  for (std::uint64_t n = 1; n <= 5; ++n) c.crash(n);
  for (std::uint64_t n = 1; n <= 5; ++n) c.restart(n);
  CHECK(members_of(c, 2) == "1 4 5 <- 1 2 3");
  c.bag.clear();
  c[2].campaign();
  c.settle();
  REQUIRE(c[2].soft().role == role::leader);
  CHECK(members_of(c, 2) == "1 4 5 <- 1 2 3");
  c.drop = nullptr;
  c.run(100);
  const std::uint64_t leader = c.run_until_leader();
  CHECK(leader != 2);
  CHECK(leader != 3);
  CHECK(members_of(c, leader) == "1 4 5");
}

TEST_CASE("case 69: the same with a snapshot, where the entry that leaves follows it") {
  configuration joint = these({1, 2});
  joint.outgoing = {id(1), id(2), id(3)};
  initial_state state = state_with(3);
  state.start = {.index = log_index(7), .term = term(1), .members = joint};
  state.last = state.commit = state.applied = log_index(7);
  state.hard.term = term(1);
  subject s(options_of(1), state);
  s.win(3);
  CHECK(s.c.members() == joint);
  s.c.step(id(2), accepted(2, 8));
  s.settle();
  CHECK(text_of(s.c.members()) == "1 2");
  CHECK(s.c.members_entry()->index() == log_index(9));
}

// The old half needs this node's vote. The node must not vote for candidates that lack its entries, so it must lead
// itself.
TEST_CASE("case 68: a removed node whose removal is not committed still campaigns") {
  cluster c(3);
  c.elect(1);
  c.drop = [](const envelope& e) { // the entry that leaves the joint configuration is lost
    const auto* m = std::get_if<append_request>(&e.message);
    return m != nullptr && !m->entries.empty() && m->entries.back().index() > log_index(2);
  };
  CHECK(c.change(1, these({2}, {3})) == change_error::none);
  c.run(10);
  REQUIRE(members_of(c, 1) == "2 + 3");
  REQUIRE(members_of(c, 2) == "2 <- 1 2 3 + 3");
  for (std::uint64_t n = 1; n <= 3; ++n) c.crash(n);
  for (std::uint64_t n = 1; n <= 2; ++n) c.restart(n); // node 3 stays down
  c.bag.clear();
  c.drop = nullptr;
  c.run(200);
  CHECK(c.run_until_leader() == 2);
  CHECK(members_of(c, 2) == "2 + 3");
  CHECK_FALSE(c[2].changing_members());
}

// The node does not know of its removal and cannot learn of it. Its vote requests have no effect.
TEST_CASE("case 70: a removed node is harmless") {
  cluster c(4);
  c.elect(1);
  c.isolate(4);
  CHECK(c.change(1, these({1, 2, 3})) == change_error::none);
  c.run(100);
  c.heal();
  const term before = c[1].soft().term;
  c.run(1000);
  CHECK(c[1].soft() == soft_state{role::leader, id(1), before, true});
  CHECK(c.propose(1, "a"));
  c.run(10);
  CHECK(c.at(4).commands.empty());
}

TEST_CASE("case 70: a removed node that can be reached learns of its removal") {
  cluster c(4);
  c.elect(1);
  CHECK(c.change(1, these({1, 2, 3})) == change_error::none);
  c.run(10);
  CHECK(members_of(c, 4) == "1 2 3");
  CHECK(c[4].commit() >= c[4].members_entry()->index());
  CHECK(c[1].progress().size() == 2); // and gets no further messages
}

TEST_CASE("a removed learner learns of its removal although the voters committed it within one tick") {
  cluster c(4, these({1, 2, 3}, {4}));
  c.elect(1);
  c.run(100);
  c.isolate(4);
  CHECK(c.change(1, these({1, 2, 3})) == change_error::none);
  c.settle();
  c.run(1);
  REQUIRE(c[1].progress().size() == 3);
  c.heal();
  c[1].unreachable(id(4));
  c.run(20);
  CHECK(c[4].commit() == c[1].commit());
}

TEST_CASE("case 71: empty and invalid sets of voters are refused") {
  cluster c(3);
  c.elect(1);
  CHECK(c.change(1, configuration()) == change_error::invalid);
  CHECK(c.change(1, these({}, {1, 2, 3})) == change_error::invalid);
  CHECK(c.change(1, these({2, 1})) == change_error::invalid);
  CHECK(c.change(1, these({1, 2}, {2})) == change_error::invalid);
  CHECK(c.change(1, these({0, 1})) == change_error::invalid);
  configuration joint = these({1, 2});
  joint.outgoing = {id(1)};
  CHECK(c.change(1, joint) == change_error::invalid);
  CHECK(c.change(2, these({1, 2})) == change_error::not_leader);
  CHECK(c[1].transfer_leadership(id(2)));
  CHECK(c.change(1, these({1, 2})) == change_error::transferring);
}

// The follower decodes a configuration when it appends it. No leader sends an invalid one.
TEST_CASE("an append whose configuration cannot be read is dropped") {
  subject s(options_of(2), state_with(3));
  append_request m{.term = term(1), .prev_index = {}, .prev_term = {}, .commit = {}, .round = 1, .entries = {}};
  m.entries.push_back(entry::make(group_id(1), term(1), log_index(1), entry_kind::members, {}));
  s.c.step(id(1), m);
  CHECK(s.settle().empty());
  CHECK(s.c.last_index() == log_index(0));
}

TEST_CASE("the error names changes of members that are not in the log") {
  const auto with = [](entry e) {
    initial_state s = state_with(3, {1, 1});
    s.configurations.push_back(std::move(e));
    return validate(s).value_or("");
  };
  const std::vector<std::byte> good = encode_configuration(these({1, 2}), {});
  CHECK(with(entry::make(group_id(1), term(1), log_index(2), entry_kind::members, good)) == "");
  CHECK(
      with(entry::make(group_id(1), term(1), log_index(3), entry_kind::members, good)).contains("outside of the log"));
  CHECK(with(entry::make(group_id(1), term(1), log_index(2), entry_kind::members, {})).contains("cannot be read"));
}

} // namespace membership_test
