#include "tests/sim/checkers/cluster_checkers.hpp"

#include <doctest/doctest.h>

namespace cluster_checkers_test {

using namespace quorumd;
using namespace quorumd::sim;

namespace {

const process_name n1{node_id(1), 1};
const process_name n1_again{node_id(1), 2};
const process_name n2{node_id(2), 1};

/// A log from entry `first` on. The entry before it has the term `before`.
log_view log_of(std::vector<std::uint64_t> terms, std::uint64_t first = 1, std::uint64_t before = 0) {
  return {log_index(first), log_index(first + terms.size() - 1),
          [=](log_index i) { return term(i.value() < first ? before : terms.at(i.value() - first)); }};
}

} // namespace

// Two nodes lead the same term, or one node leads it twice.
TEST_CASE("election safety: a second leader of a term is found") {
  election_checker c;
  CHECK(c.leads(n1, term(3)).empty());
  CHECK(c.leads(n1, term(3)).empty());
  CHECK(c.leads(n2, term(4)).empty());
  CHECK_FALSE(c.leads(n2, term(3)).empty());
  CHECK_FALSE(c.leads(n1_again, term(3)).empty());
}

// The same entry follows different entries in two logs.
TEST_CASE("log matching: two logs with a common entry and different earlier ones are found") {
  log_checker c;
  CHECK(c.has(n1, log_of({1, 1, 2})).empty());
  CHECK(c.has(n2, log_of({1})).empty());
  CHECK_FALSE(c.has(n2, log_of({1, 2, 2})).empty());
}

// An overwritten suffix is compared from its first change, and counted.
TEST_CASE("log matching: an overwritten suffix is compared again") {
  log_checker c;
  CHECK(c.has(n1, log_of({1, 1, 1, 1})).empty());
  CHECK(c.has(n1, log_of({1, 1, 3})).empty());
  CHECK(c.suffixes_truncated() == 1);
  CHECK(c.has(n2, log_of({1, 3}, 2, 1)).empty());
  bool found = false; // in the middle of the log, which only a comparison of the whole log finds
  for (std::uint64_t i = 0; i < log_checker::whole_every; ++i)
    found = found || !c.has(n2, log_of({2, 3}, 2, 1)).empty();
  CHECK(found);
}

// A log that starts after a snapshot can still be compared. Terms never fall along a log.
TEST_CASE("log matching: a truncated front and falling terms") {
  log_checker c;
  CHECK(c.has(n1, log_of({1, 1, 2, 2})).empty());
  CHECK(c.has(n1, log_of({2, 2}, 3, 1)).empty());
  CHECK(c.suffixes_truncated() == 0);
  CHECK_FALSE(c.has(n2, log_of({2, 1})).empty());
}

// A committed entry changes, is skipped, or is applied out of order.
TEST_CASE("committed log: entries never change and are applied in order") {
  committed_log c;
  CHECK(c.applied(n1, log_index(1), {term(1), 10, term(1)}).empty());
  CHECK(c.applied(n1, log_index(2), {term(1), 20, term(1)}).empty());
  CHECK(c.applied(n2, log_index(1), {term(1), 10, term(1)}).empty());
  CHECK_FALSE(c.applied(n2, log_index(2), {term(2), 20, term(2)}).empty());
  CHECK_FALSE(c.applied(n1, log_index(4), {term(1), 40, term(1)}).empty());
  committed_log d;
  CHECK(d.applied(n1, log_index(1), {term(1), 10, term(1)}).empty());
  CHECK_FALSE(d.applied(n2, log_index(1), {term(1), 11, term(1)}).empty());
  d.starts_after(n1_again, log_index(1));
  CHECK(d.applied(n1_again, log_index(2), {term(1), 12, term(1)}).empty());
  CHECK_FALSE(d.applied(n1_again, log_index(2), {term(1), 12, term(1)}).empty());
}

// A leader lacks an entry that was committed in an earlier term, or has another one in its place.
TEST_CASE("leader completeness: a leader without a committed entry is found") {
  committed_log c;
  CHECK(c.applied(n1, log_index(1), {term(1), 10, term(1)}).empty());
  CHECK(c.applied(n1, log_index(2), {term(1), 20, term(1)}).empty());
  CHECK(c.leader_has_all(n2, term(2), log_of({1, 1, 2})).empty());
  CHECK_FALSE(c.leader_has_all(n2, term(2), log_of({1})).empty());
  CHECK_FALSE(c.leader_has_all(n2, term(3), log_of({1, 2})).empty());
  CHECK(c.leader_has_all(n2, term(2), log_of({2}, 3, 1)).empty());
}

// A leader of term 3 commits an old entry. A node that learns only now that it has won term 2 need not have it.
TEST_CASE("leader completeness: the term of the commit counts") {
  committed_log c;
  CHECK(c.applied(n1, log_index(1), {term(1), 10, term(1)}).empty());
  CHECK(c.applied(n1, log_index(2), {term(1), 20, term(3)}).empty());
  CHECK(c.leader_has_all(n2, term(2), log_of({1, 2})).empty());
  CHECK_FALSE(c.leader_has_all(n2, term(4), log_of({1, 2})).empty());
}

// Two nodes have applied the same entries and hold different keys.
TEST_CASE("state machine safety: different states at one index are found") {
  state_checker c;
  CHECK(c.holds(n1, log_index(5), 55).empty());
  CHECK(c.holds(n2, log_index(5), 55).empty());
  CHECK(c.compared() == 1);
  CHECK_FALSE(c.holds(n1_again, log_index(5), 56).empty());
}

// Within a process, term, commit and applied index never go back. After a restart, commit and applied index may be
// lower.
TEST_CASE("progress: nothing goes back while a process lives") {
  progress_checker c;
  CHECK(c.at(n1, {term(2), log_index(5), log_index(4)}).empty());
  CHECK_FALSE(c.at(n1, {term(1), log_index(5), log_index(4)}).empty());
  CHECK_FALSE(c.at(n1, {term(2), log_index(4), log_index(4)}).empty());
  CHECK_FALSE(c.at(n1, {term(2), log_index(5), log_index(3)}).empty());
  CHECK_FALSE(c.at(n1, {term(2), log_index(5), log_index(6)}).empty());
  CHECK(c.at(n1_again, {term(2), log_index(3), log_index(2)}).empty());
}

// A client was told a revision that the committed log does not contain, or that another command created.
TEST_CASE("acknowledgements: a write that is not in the committed log is found") {
  acknowledgement_checker c;
  CHECK(c.committed(2, 22).empty());
  CHECK(c.acknowledged(2, 22).empty());
  CHECK_FALSE(c.acknowledged(3, 33).empty());
  CHECK_FALSE(c.acknowledged(2, 23).empty());
  CHECK_FALSE(c.committed(2, 24).empty());
}

} // namespace cluster_checkers_test
