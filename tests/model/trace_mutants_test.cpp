#include "tests/model/trace.hpp"
#include "tests/model/trace_runs.hpp"
#include "tests/support/bug_names.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <initializer_list>
#include <string>

using namespace quorumd;
using namespace quorumd::model;

namespace {

/// Prints how each bug is found. Returns how many violate the specification before they do harm.
int before_harm(std::initializer_list<bug> mutants, std::uint64_t seeds, bool changes) {
  int before = 0;
  for (const bug m : mutants) {
    const catches c = catch_mutant(m, seeds, changes);
    CHECK_MESSAGE(c.seed, quorumd::test::name_of(m), " was not noticed");
    if (!c.seed) continue;
    MESSAGE(quorumd::test::name_of(m), ": seed ", *c.seed, ", harm ",
            c.harm ? "at step " + std::to_string(*c.harm) : std::string("never"), "\n", c.why);
    if (c.before_harm()) ++before;
  }
  return before;
}

} // namespace

// The check finds the wrong step itself, before it does harm.
TEST_CASE("mutant: trace: deliberate bugs are found at the first wrong step") {
  CHECK(before_harm({bug::ack_before_sync, bug::vote_request_before_sync, bug::two_votes_a_term, bug::commit_old_term,
                     bug::skip_conflict_check, bug::vote_without_log, bug::commit_beyond_match, bug::truncate_always,
                     bug::install_over_conflict, bug::count_older_answers},
                    100, false) == 10);
}
TEST_CASE("mutant: trace: deliberate bugs of membership are found at the first wrong step") {
  CHECK(before_harm({bug::change_in_one_step, bug::change_while_pending, bug::keep_truncated_members,
                     bug::new_majority_alone, bug::count_learners},
                    200, true) == 5);
}
