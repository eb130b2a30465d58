#include "harness.hpp"

#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

namespace commit_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

namespace {

void propose(subject& s, int n) {
  while (n-- > 0) {
    std::vector<proposal> batch;
    batch.push_back(make_proposal("x"));
    REQUIRE(s.c.propose(batch).has_value());
  }
}

// Figure 8 of the paper up to (c): node 1 leads again, in term 4, and a majority has its entry of term 2.
std::uint64_t figure_8(bug b) {
  const planted_bug planted(b);
  subject s(options_of(1), state_with(5, {1, 2}, 3));
  s.win(5);
  for (std::uint64_t v : {2, 3}) s.c.step(id(v), accepted(4, 2));
  s.settle();
  return s.c.commit().value();
}

} // namespace

// The leader holds entries 1 to 9 durably. The rows show the other nodes' indexes.
TEST_CASE("case 48: tables of matched majorities") {
  struct row {
    std::vector<std::uint64_t> matches;
    std::uint64_t commit;
  };
  for (const row& r : {row{{}, 9}, row{{0, 0}, 0}, row{{9, 0}, 9}, row{{3, 0}, 3}, row{{3, 7}, 7}, row{{0, 0, 9, 9}, 9},
                       row{{0, 0, 0, 9}, 0}, row{{1, 2, 3, 4}, 3}, row{{9, 9, 9, 9}, 9}, row{{1, 2, 3, 4, 5, 6}, 4}}) {
    const std::uint64_t n = r.matches.size() + 1;
    subject s(options_of(1), state_with(n));
    s.win(n);
    propose(s, 8);
    s.settle();
    for (std::size_t i = 0; i < r.matches.size(); ++i) s.c.step(id(i + 2), accepted(1, r.matches[i]));
    CHECK(s.c.commit() == log_index(r.commit));
  }
}

// A leader without the entry could still overwrite it.
TEST_CASE("case 49: figure 8: an older term's entry is not committed by counting") {
  CHECK(figure_8(bug::none) == 0);
}

TEST_CASE("mutant: a leader that counts commits the older entry of figure 8") {
  CHECK(figure_8(bug::commit_old_term) == 2);
}

// All earlier entries are committed with it.
TEST_CASE("case 50: the new leader's own entry commits its predecessors") {
  subject s(options_of(1), state_with(5, {1, 2}, 3));
  s.win(5);
  for (std::uint64_t v : {2, 3}) s.c.step(id(v), accepted(4, 3));
  CHECK(s.c.commit() == log_index(3));
  CHECK(s.c.soft().serving);
}

// Late and repeated acknowledgements, and leaders with a lower commit index, never lower it.
TEST_CASE("case 51: the commit index is monotonic") {
  subject s(options_of(1), state_with(3));
  s.win(3);
  propose(s, 5);
  s.settle();
  s.c.step(id(2), accepted(1, 6));
  CHECK(s.c.commit() == log_index(6));
  s.c.step(id(3), accepted(1, 2));
  s.c.step(id(2), accepted(1, 1));
  CHECK(s.c.commit() == log_index(6));
  s.c.step(id(2), append_request{.term = term(2),
                                 .prev_index = log_index(6),
                                 .prev_term = term(1),
                                 .commit = log_index(3),
                                 .round = 0,
                                 .entries = {}});
  s.c.step(id(2), heartbeat{.term = term(2), .commit = log_index(1), .round = 0});
  CHECK(s.c.commit() == log_index(6));
}

// The leader's own copy counts once it is durable. The two followers are enough without it.
TEST_CASE("case 53: a majority of followers commits while the leader's disk is slow") {
  cluster c(3);
  c.elect(1);
  c.at(1).slow_disk = true;
  CHECK(c.propose(1, "a"));
  c.settle();
  CHECK(c[1].persisted_index() == log_index(1));
  CHECK(c[1].commit() == log_index(2));
  CHECK(c.at(1).commands == std::vector<std::string>{"a"});

  // Without one follower, the leader's copy is needed.
  c.isolate(3);
  CHECK(c.propose(1, "b"));
  c.settle();
  CHECK(c[1].commit() == log_index(2));
  c.at(1).slow_disk = false;
  c.settle();
  CHECK(c[1].commit() == log_index(3));
}

// An acknowledgement beyond the log must not commit unacknowledged entries.
TEST_CASE("an acknowledgement beyond the leader's log is dropped") {
  subject s(options_of(1), state_with(3));
  s.win(3);
  s.c.step(id(2), accepted(1, 1000));
  CHECK(s.c.commit() == log_index(0));
  CHECK(s.c.progress()[0].match == log_index(0));
  s.c.step(id(9), accepted(1, 1)); // no member
  CHECK(s.c.commit() == log_index(0));
}

// The follower does not wait for the next heartbeat: the leader sends one extra message, which gets no answer.
TEST_CASE("a commit is told at once to a follower that gets nothing else") {
  cluster c(3);
  c.elect(1);
  int beats = 0;
  c.drop = [&](const envelope& e) {
    beats += std::holds_alternative<heartbeat>(e.message);
    CHECK_FALSE(std::holds_alternative<heartbeat_response>(e.message));
    return false;
  };
  CHECK(c.propose(1, "a"));
  c.settle();
  for (std::uint64_t n = 1; n <= 3; ++n) CHECK(c[n].commit() == log_index(2));
  CHECK(beats == 2);
}

// A follower can learn of a commit in other ways, such as the leader's answer to a forwarded request. It uses the index
// if its log has that entry, durable or not. Heartbeats name only entries that the follower has acknowledged.
TEST_CASE("a follower with a slow disk learns of a commit by an answer or a notice") {
  cluster c(3);
  c.elect(1);
  c[1].hold_notices(true);
  c.at(3).slow_disk = true;
  REQUIRE(c.propose(1, "a"));
  c.settle();
  REQUIRE(c[1].commit() == log_index(2));
  REQUIRE(c[3].last_index() == log_index(2));
  CHECK(c[3].commit() == log_index(1));
  c[3].learn_commit(log_index(2), term(2)); // this log has another entry there
  c[3].learn_commit(log_index(3), term(1)); // this log has another term there
  c[3].learn_commit(log_index(2), term(0)); // unknown term
  CHECK(c[3].commit() == log_index(1));

  SUBCASE("after a forwarded command") {
    c[3].learn_commit(log_index(2), term(1));
  }
  SUBCASE("after a notice") {
    c[1].hold_notices(false);
    c.settle();
    CHECK(c[3].persisted_index() == log_index(1));
  }
  SUBCASE("after a read") {
    c[3].read_index({.boot = boot_id(3), .sequence = 1});
    c.settle();
  }
  CHECK(c[3].commit() == log_index(2));
}

} // namespace commit_test
