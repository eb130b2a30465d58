#include "tests/consensus/raft/harness.hpp"

#include <doctest/doctest.h>

namespace lost_entries_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

// A member whose log has lost its end, and a member that has entries which the others have lost.
namespace {

/// It has three entries of term 1, and had acknowledged five.
initial_state after_loss() {
  initial_state s = state_with(3, {1, 1, 1}, 1);
  s.lost = {term(1), log_index(5)};
  return s;
}

bool votes_for_log(subject& s, std::uint64_t last_term, std::uint64_t last_index, bool pre_vote) {
  s.tick(200); // it no longer counts on a leader
  s.c.step(id(3), vote_request{.term = s.c.hard().term.next(),
                               .last_index = log_index(last_index),
                               .last_term = term(last_term),
                               .pre_vote = pre_vote,
                               .transfer = false});
  const auto answers = all_of<vote_response>(s.settle());
  REQUIRE(answers.size() == 1);
  return answers[0].second.granted;
}

append_request append_after(std::uint64_t t, std::uint64_t prev_index, std::uint64_t prev_term,
                            const std::vector<std::uint64_t>& terms, std::uint64_t commit) {
  return {.term = term(t),
          .prev_index = log_index(prev_index),
          .prev_term = term(prev_term),
          .commit = log_index(commit),
          .round = 0,
          .entries = make_entries(prev_index + 1, terms)};
}

} // namespace

TEST_CASE("a member that has lost entries votes only for a log that reaches them") {
  for (const bool pre_vote : {true, false}) {
    CAPTURE(pre_vote);
    subject s(options_of(1), after_loss());
    CHECK_FALSE(votes_for_log(s, 1, 3, pre_vote));
    CHECK_FALSE(votes_for_log(s, 1, 4, pre_vote));
    CHECK(votes_for_log(s, 1, 5, pre_vote));
    CHECK(votes_for_log(s, 2, 4, pre_vote));
  }
}

TEST_CASE("a member that has lost entries campaigns only after it has them again") {
  subject s(options_of(1), after_loss());
  for (const std::uint64_t last : {3U, 4U}) {
    s.tick(1000);
    s.c.campaign();
    s.c.step(id(2), timeout_now{term(1)});
    CHECK(all_of<vote_request>(s.settle()).empty());
    s.c.step(id(2), append_after(1, last, 1, {1}, 0));
    s.settle();
  }
  s.tick_until(role::pre_candidate);
}

TEST_CASE("a member that had its lost entries again may lose them to a leader like any other") {
  initial_state state = state_with(3, {1, 3}, 3);
  state.lost = {term(3), log_index(3)};
  subject s(options_of(1), state);
  s.c.step(id(2), append_after(3, 2, 3, {3}, 0));
  s.c.step(id(3), append_after(4, 1, 1, {2}, 0));
  s.settle();
  CHECK(votes_for_log(s, 2, 2, true));
}

TEST_CASE("a leader that a returning member deposes by its term asks for votes at once") {
  subject s(options_of(1), state_with(3, {1}, 1));
  s.win(3);
  s.c.step(id(2), heartbeat_response{.term = term(9), .round = 0, .sent_us = 0, .promise_us = 0});
  s.settle();
  s.tick(1);
  CHECK(s.c.soft().role == role::pre_candidate);
}

TEST_CASE("a follower protects its leader from all candidates but the leader itself") {
  for (const std::uint64_t candidate : {2U, 3U}) {
    subject s(options_of(1), state_with(3, {1}, 1));
    s.c.step(id(2), append_after(1, 1, 1, {}, 0));
    s.settle();
    s.c.step(
        id(candidate),
        vote_request{
            .term = term(4), .last_index = log_index(1), .last_term = term(1), .pre_vote = true, .transfer = false});
    const auto answers = all_of<vote_response>(s.settle());
    REQUIRE(answers.size() == 1);
    CHECK(answers[0].second.granted == (candidate == 2));
  }
}

TEST_CASE("a member withdraws from a leader that has committed other entries, and keeps its log") {
  const snapshot_mark other{.index = log_index(3), .term = term(2), .members = voters(3)};
  for (const message& m : std::initializer_list<message>{append_after(2, 2, 1, {2}, 3), append_after(2, 3, 2, {}, 3),
                                                         append_after(2, 0, 0, {1, 2, 2, 2, 2}, 5),
                                                         install_snapshot{.term = term(2), .mark = other}}) {
    subject s(options_of(1), state_with(3, {1, 1, 1, 1}, 1, 4));
    s.c.step(id(2), m);
    CHECK(s.c.has_withdrawn());
    CHECK_FALSE(s.c.soft().leader);

    const snapshot_mark later{.index = log_index(9), .term = term(2), .members = voters(3)};
    s.c.step(id(2), install_snapshot{.term = term(2), .mark = later});
    s.tick(1000);
    CHECK(s.settle().empty());
    CHECK(s.c.last_index() == log_index(4));
    CHECK(s.c.term_at(log_index(3)) == term(1));
  }
}

TEST_CASE("a member notices other committed entries before its snapshot too") {
  initial_state state = state_with(3, {}, 1);
  state.start.index = state.last = state.commit = state.applied = log_index(10);
  state.start.term = term(1);
  subject s(options_of(1), state);
  s.c.step(id(2), append_after(2, 4, 1, {1}, 5));
  CHECK_FALSE(s.c.has_withdrawn());
  s.c.step(id(2), append_after(2, 5, 1, {2}, 6));
  CHECK(s.c.has_withdrawn());
}

// Figure 8 of the paper: a later leader has committed entry 2, and this member has heard only of the commit.
TEST_CASE("a deposed leader that lacks a committed entry is ignored") {
  subject s(options_of(1), state_with(3, {1, 2}, 3, 1));
  s.c.learn_commit(log_index(2), term(2));
  s.c.step(id(2), append_after(3, 1, 1, {3}, 1));
  CHECK(all_of<append_response>(s.settle()).empty());
  CHECK_FALSE(s.c.has_withdrawn());
  CHECK(s.c.term_at(log_index(2)) == term(2));
}

TEST_CASE("a member that had withdrawn stays out after its restart") {
  initial_state state = state_with(3, {1}, 1, 1);
  state.withdrawn = true;
  subject s(options_of(1), state);
  s.c.step(id(2), append_after(2, 1, 1, {2}, 2));
  s.tick(1000);
  CHECK(s.settle().empty());
  CHECK(s.c.last_index() == log_index(1));
}

} // namespace lost_entries_test
