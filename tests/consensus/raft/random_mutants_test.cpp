#include "random_run.hpp"

#include <doctest/doctest.h>

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

// Random runs find deliberate bugs in the core.
TEST_CASE("mutant: random runs catch an acknowledgement before the sync") {
  CHECK(caught_by_random_runs(bug::ack_before_sync, 400));
}
TEST_CASE("mutant: random runs catch vote requests before the own vote is durable") {
  CHECK(caught_by_random_runs(bug::vote_request_before_sync, 400));
}
TEST_CASE("mutant: random runs catch two votes a term") {
  CHECK(caught_by_random_runs(bug::two_votes_a_term, 400));
}
TEST_CASE("mutant: random runs catch a skipped conflict check") {
  CHECK(caught_by_random_runs(bug::skip_conflict_check, 400));
}
TEST_CASE("mutant: random runs catch a read without its round") {
  CHECK(caught_by_random_runs(bug::read_without_round, 400));
}
TEST_CASE("mutant: random runs catch an answer with the round of an older term") {
  CHECK(caught_by_random_runs(bug::echo_old_round, 400));
}
TEST_CASE("mutant: random runs catch voters that change in one step") {
  CHECK(caught_by_random_runs(bug::change_in_one_step, 2000, true));
}
TEST_CASE("mutant: random runs catch a change while another is pending") {
  CHECK(caught_by_random_runs(bug::change_while_pending, 2000, true));
}
TEST_CASE("mutant: random runs catch a truncated configuration that stays in force") {
  CHECK(caught_by_random_runs(bug::keep_truncated_members, 2000, true));
}
