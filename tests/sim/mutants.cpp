#include "tests/sim/mutants.hpp"

#include "tests/support/bug_names.hpp"

#include <array>

namespace quorumd::sim {
namespace {

struct mutant {
  bug what = bug::none;
  std::uint64_t known = 0;   ///< a seed that finds it
  std::uint64_t seeds = 100; ///< a sweep finds the bug within this many
};

constexpr std::array mutants{
    mutant{bug::ack_before_sync, 4},
    mutant{bug::vote_request_before_sync, 0, 400},
    mutant{bug::two_votes_a_term, 4},
    mutant{bug::commit_old_term, 5},
    mutant{bug::accept_stale_batch, 2},
    mutant{bug::free_last_vote, 2},
    mutant{bug::cut_without_sync, 26},
    mutant{bug::complete_by_index, 6},
    mutant{bug::ignore_sessions, 4},
    mutant{bug::age_by_answer, 0, 400},
    mutant{bug::skip_on_resume, 1},
    mutant{bug::split_revision, 1},
    mutant{bug::expire_by_follower, 3},
    mutant{bug::renew_without_quorum, 0, 400},
    mutant{bug::forget_checkpoint, 0, 400},
    mutant{bug::skip_conflict_check, 1},
    mutant{bug::read_without_round, 8},
    mutant{bug::change_in_one_step, 14},
    mutant{bug::join_anywhere, 0, 10000},
    mutant{bug::no_check_quorum, 1},
    mutant{bug::count_older_answers, 0, 10000},
    mutant{bug::vote_without_log, 5},
    mutant{bug::commit_beyond_match, 6},
    mutant{bug::truncate_always, 0, 400},
    mutant{bug::install_over_conflict, 0, 400},
    mutant{bug::count_learners, 0, 400},
    mutant{bug::new_majority_alone, 124, 400},
    mutant{bug::vote_before_joined, 0, 10000},
    mutant{bug::read_before_commit, 5},
    mutant{bug::lease_without_promise, 0, 10000},
    mutant{bug::forget_promise, 0, 10000},
    mutant{bug::lease_for_ever, 277, 400},
    mutant{bug::witness_leads, 14},
    mutant{bug::elect_by_all, 74},
    mutant{bug::commit_by_all, 55},
    mutant{bug::yield_to_slow_disk, 4},
    mutant{bug::stand_again_soon, 28},
    mutant{bug::keep_backlog, 11},
    mutant{bug::promise_from_before, 21, 400},
    mutant{bug::promote_by_last_look, 27},
    mutant{bug::lease_in_transfer, 0, 10000},
    mutant{bug::torn_anywhere, 1},
    mutant{bug::skip_checksum, 1},
    mutant{bug::name_without_sync, 2},
    mutant{bug::free_before_sync, 19},
    mutant{bug::ready_before_clear, 39},
    mutant{bug::place_before_write, 23},
    mutant{bug::forget_answered, 10},
    mutant{bug::serve_before_applied, 3},
    mutant{bug::answer_early, 11},
    mutant{bug::call_unsent, 3},
    mutant{bug::call_written_unsent, 3},
    mutant{bug::keep_places, 1},
    mutant{bug::accept_any_data, 0, 10000},
    mutant{bug::publish_early, 0, 10000},
    mutant{bug::never_shorten, 2},
    mutant{bug::keep_replaced_progress, 140, 400},
    mutant{bug::bulk_first, 32},
    mutant{bug::whole_frames, 57},
    mutant{bug::decide_late, 21},
    mutant{bug::count_structs, 4},
    mutant{bug::newest_members, 7},
    mutant{bug::promote_early, 0, 10000},
    mutant{bug::half_is_enough, 12},
    mutant{bug::sleep_through_install, 0, 10000},
    mutant{bug::stale_after_start, 5},
    mutant{bug::keep_reserved, 9},
    mutant{bug::recycle_in_use, 0, 10000},
    mutant{bug::keep_watches, 1},
    mutant{bug::keep_truncated_members, 41},
    mutant{bug::decide_when_proposed, 15},
    mutant{bug::hand_over_again, 12},
    mutant{bug::allow_nested, 15},
    mutant{bug::keep_tokens, 79},
    mutant{bug::keep_lost_watches, 15},
    mutant{bug::ready_at_once, 47},
    mutant{bug::forget_rights, 15, 400},
    mutant{bug::count_own_pause, 29},
    mutant{bug::lower_at_once, 29},
    mutant{bug::heartbeat_untied, 29},
    mutant{bug::keep_promise_in, 29},
    mutant{bug::keep_old_line, 29},
    mutant{bug::close_by_heartbeats, 29},
    mutant{bug::witness_by_patience, 93},
    mutant{bug::keep_removed_patience, 29},
};

} // namespace

const std::vector<std::string_view>& mutant_names() {
  static const std::vector<std::string_view> names = [] {
    std::vector<std::string_view> all;
    for (const mutant& m : mutants) all.push_back(test::name_of(m.what));
    return all;
  }();
  return names;
}

std::optional<bug> find_mutant(std::string_view name) {
  for (const mutant& m : mutants)
    if (test::name_of(m.what) == name) return m.what;
  return std::nullopt;
}

std::uint64_t seeds_of_mutant(std::string_view name) {
  for (const mutant& m : mutants)
    if (test::name_of(m.what) == name) return m.seeds;
  return 0;
}

std::uint64_t known_seed_of_mutant(std::string_view name) {
  for (const mutant& m : mutants)
    if (test::name_of(m.what) == name) return m.known;
  return 0;
}

} // namespace quorumd::sim
