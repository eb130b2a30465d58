#include "tests/support/bug_names.hpp"

#include <algorithm>
#include <array>

namespace quorumd::test {
namespace {

struct named_bug {
  bug what = bug::none;
  std::string_view name;
};

constexpr std::array names{
    named_bug{bug::none, "none"},
    named_bug{bug::ack_before_sync, "ack-before-sync"},
    named_bug{bug::vote_request_before_sync, "vote-request-before-sync"},
    named_bug{bug::two_votes_a_term, "two-votes-a-term"},
    named_bug{bug::commit_old_term, "commit-old-term"},
    named_bug{bug::skip_conflict_check, "skip-conflict-check"},
    named_bug{bug::read_without_round, "read-without-round"},
    named_bug{bug::echo_old_round, "echo-old-round"},
    named_bug{bug::change_in_one_step, "change-in-one-step"},
    named_bug{bug::change_while_pending, "change-while-pending"},
    named_bug{bug::keep_truncated_members, "keep-truncated-members"},
    named_bug{bug::keep_replaced_progress, "keep-replaced-progress"},
    named_bug{bug::no_check_quorum, "no-check-quorum"},
    named_bug{bug::count_older_answers, "count-older-answers"},
    named_bug{bug::vote_without_log, "vote-without-log"},
    named_bug{bug::commit_beyond_match, "commit-beyond-match"},
    named_bug{bug::truncate_always, "truncate-always"},
    named_bug{bug::install_over_conflict, "install-over-conflict"},
    named_bug{bug::count_learners, "count-learners"},
    named_bug{bug::new_majority_alone, "new-majority-alone"},
    named_bug{bug::vote_before_joined, "vote-before-joined"},
    named_bug{bug::read_before_commit, "read-before-commit"},
    named_bug{bug::lease_without_promise, "lease-without-promise"},
    named_bug{bug::forget_promise, "forget-promise"},
    named_bug{bug::lease_for_ever, "lease-for-ever"},
    named_bug{bug::lease_in_transfer, "lease-in-transfer"},
    named_bug{bug::witness_leads, "witness-leads"},
    named_bug{bug::elect_by_all, "elect-by-all"},
    named_bug{bug::commit_by_all, "commit-by-all"},
    named_bug{bug::yield_to_slow_disk, "yield-to-slow-disk"},
    named_bug{bug::stand_again_soon, "stand-again-soon"},
    named_bug{bug::keep_backlog, "keep-backlog"},
    named_bug{bug::witness_by_patience, "witness-by-patience"},
    named_bug{bug::sign_without_round, "sign-without-round"},
    named_bug{bug::commit_across_views, "commit-across-views"},
    named_bug{bug::skip_missing_votes, "skip-missing-votes"},
    named_bug{bug::count_signer_twice, "count-signer-twice"},
    named_bug{bug::quorum_rounded_down, "quorum-rounded-down"},
    named_bug{bug::vote_before_sync, "vote-before-sync"},
    named_bug{bug::timeout_closes_round, "timeout-closes-round"},
    named_bug{bug::vote_in_earlier_view, "vote-in-earlier-view"},
    named_bug{bug::opener_at_any_step, "opener-at-any-step"},
    named_bug{bug::ignore_reports, "ignore-reports"},
    named_bug{bug::commit_beyond_epoch, "commit-beyond-epoch"},
    named_bug{bug::stay_in_epoch, "stay-in-epoch"},
    named_bug{bug::drop_voted_block, "drop-voted-block"},
    named_bug{bug::no_batch_timer, "no-batch-timer"},
    named_bug{bug::any_commit_resets, "any-commit-resets"},
    named_bug{bug::trickle_resets, "trickle-resets"},
    named_bug{bug::foreign_caller, "foreign-caller"},
    named_bug{bug::count_batch_twice, "count-batch-twice"},
    named_bug{bug::time_on_one_word, "time-on-one-word"},
    named_bug{bug::snapshot_on_one_word, "snapshot-on-one-word"},
    named_bug{bug::digest_without_ledger, "digest-without-ledger"},
    named_bug{bug::accept_stale_batch, "accept-stale-batch"},
    named_bug{bug::free_last_vote, "free-last-vote"},
    named_bug{bug::torn_anywhere, "torn-anywhere"},
    named_bug{bug::skip_checksum, "skip-checksum"},
    named_bug{bug::name_without_sync, "name-without-sync"},
    named_bug{bug::free_before_sync, "free-before-sync"},
    named_bug{bug::ready_before_clear, "ready-before-clear"},
    named_bug{bug::place_before_write, "place-before-write"},
    named_bug{bug::recycle_in_use, "recycle-in-use"},
    named_bug{bug::cut_without_sync, "cut-without-sync"},
    named_bug{bug::bulk_first, "bulk-first"},
    named_bug{bug::whole_frames, "whole-frames"},
    named_bug{bug::close_by_heartbeats, "close-by-heartbeats"},
    named_bug{bug::skip_on_resume, "skip-on-resume"},
    named_bug{bug::split_revision, "split-revision"},
    named_bug{bug::decide_late, "decide-late"},
    named_bug{bug::count_structs, "count-structs"},
    named_bug{bug::allow_nested, "allow-nested"},
    named_bug{bug::keep_tokens, "keep-tokens"},
    named_bug{bug::range_passes_copy, "range-passes-copy"},
    named_bug{bug::decide_when_proposed, "decide-when-proposed"},
    named_bug{bug::complete_by_index, "complete-by-index"},
    named_bug{bug::ignore_sessions, "ignore-sessions"},
    named_bug{bug::join_anywhere, "join-anywhere"},
    named_bug{bug::forget_answered, "forget-answered"},
    named_bug{bug::serve_before_applied, "serve-before-applied"},
    named_bug{bug::call_unsent, "call-unsent"},
    named_bug{bug::accept_any_data, "accept-any-data"},
    named_bug{bug::publish_early, "publish-early"},
    named_bug{bug::never_shorten, "never-shorten"},
    named_bug{bug::age_by_answer, "age-by-answer"},
    named_bug{bug::expire_by_follower, "expire-by-follower"},
    named_bug{bug::renew_without_quorum, "renew-without-quorum"},
    named_bug{bug::forget_checkpoint, "forget-checkpoint"},
    named_bug{bug::answer_early, "answer-early"},
    named_bug{bug::newest_members, "newest-members"},
    named_bug{bug::promote_early, "promote-early"},
    named_bug{bug::half_is_enough, "half-is-enough"},
    named_bug{bug::sleep_through_install, "sleep-through-install"},
    named_bug{bug::stale_after_start, "stale-after-start"},
    named_bug{bug::keep_reserved, "keep-reserved"},
    named_bug{bug::promise_from_before, "promise-from-before"},
    named_bug{bug::promote_by_last_look, "promote-by-last-look"},
    named_bug{bug::keep_lost_watches, "keep-lost-watches"},
    named_bug{bug::hand_over_again, "hand-over-again"},
    named_bug{bug::ready_at_once, "ready-at-once"},
    named_bug{bug::forget_rights, "forget-rights"},
    named_bug{bug::count_own_pause, "count-own-pause"},
    named_bug{bug::lower_at_once, "lower-at-once"},
    named_bug{bug::heartbeat_untied, "heartbeat-untied"},
    named_bug{bug::keep_promise_in, "keep-promise-in"},
    named_bug{bug::keep_old_line, "keep-old-line"},
    named_bug{bug::keep_removed_patience, "keep-removed-patience"},
    named_bug{bug::keep_places, "keep-places"},
    named_bug{bug::keep_watches, "keep-watches"},
    named_bug{bug::call_written_unsent, "call-written-unsent"},
    named_bug{bug::mark_apart, "mark-apart"},
    named_bug{bug::jump_unconditional, "jump-unconditional"},
    named_bug{bug::resume_late, "resume-late"},
    named_bug{bug::forget_deletions, "forget-deletions"},
    named_bug{bug::part_as_whole, "part-as-whole"},
    named_bug{bug::as_of_arrival, "as-of-arrival"},
    named_bug{bug::as_of_own_clock, "as-of-own-clock"},
    named_bug{bug::as_of_stale_read, "as-of-stale-read"},
    named_bug{bug::good_too_early, "good-too-early"},
    named_bug{bug::marks_echo, "marks-echo"},
    named_bug{bug::follow_wiped_home, "follow-wiped-home"},
    named_bug{bug::skip_proof, "skip-proof"},
    named_bug{bug::own_delivery_numbers, "own-delivery-numbers"},
    named_bug{bug::read_ignores_queue, "read-ignores-queue"},
    named_bug{bug::snapshot_passes_queue, "snapshot-passes-queue"},
    named_bug{bug::install_skips_idle, "install-skips-idle"},
    named_bug{bug::forget_idle_leases, "forget-idle-leases"},
    named_bug{bug::deleted_goes_default, "deleted-goes-default"},
    named_bug{bug::reply_to_first_group, "reply-to-first-group"},
    named_bug{bug::remove_before_groups, "remove-before-groups"},
    named_bug{bug::found_group_anew, "found-group-anew"},
};

// Contains all enumerators, in order.
static_assert(names.size() == static_cast<std::size_t>(bug::found_group_anew) + 1);

} // namespace

std::string_view name_of(bug b) {
  return names.at(static_cast<std::size_t>(b)).name;
}

std::optional<bug> bug_named(std::string_view name) {
  const auto found = std::ranges::find(names, name, &named_bug::name);
  if (found == names.end()) return std::nullopt;
  return found->what;
}

} // namespace quorumd::test
