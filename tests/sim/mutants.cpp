#include "tests/sim/mutants.hpp"

#include "tests/support/bug_names.hpp"

#include <array>

namespace quorumd::sim {
namespace {

struct mutant {
  bug what = bug::none;
  std::string_view needs = "raft";
};

constexpr std::array mutants{
    mutant{bug::ack_before_sync},
    mutant{bug::vote_request_before_sync, "crashing-candidates"},
    mutant{bug::two_votes_a_term},
    mutant{bug::commit_old_term},
    mutant{bug::accept_stale_batch},
    mutant{bug::free_last_vote},
    mutant{bug::cut_without_sync, by_unit_test},
    mutant{bug::complete_by_index},
    mutant{bug::ignore_sessions, "sessions"},
    mutant{bug::age_by_answer, "young-reads"},
    mutant{bug::skip_on_resume},
    mutant{bug::split_revision},
    mutant{bug::expire_by_follower, "leases"},
    mutant{bug::renew_without_quorum, "leases"},
    mutant{bug::forget_checkpoint, "leases"},
    mutant{bug::skip_conflict_check},
    mutant{bug::read_without_round},
    mutant{bug::change_in_one_step, "members"},
    mutant{bug::join_anywhere, "members"},
    mutant{bug::no_check_quorum},
    mutant{bug::count_older_answers, by_unit_test},
    mutant{bug::vote_without_log},
    mutant{bug::commit_beyond_match},
    mutant{bug::truncate_always},
    mutant{bug::install_over_conflict},
    mutant{bug::count_learners, "learners"},
    mutant{bug::new_majority_alone, "restless"},
    mutant{bug::vote_before_joined, by_unit_test},
    mutant{bug::vote_after_loss, "damaged-ends"},
    mutant{bug::ack_while_gathering, "gathering"},
    mutant{bug::seal_only_at_stop},
    mutant{bug::read_before_commit},
    mutant{bug::lease_without_promise, by_unit_test},
    mutant{bug::forget_promise, by_unit_test},
    mutant{bug::lease_for_ever, "read-leases"},
    mutant{bug::witness_leads, "witness"},
    mutant{bug::elect_by_all, "absent"},
    mutant{bug::commit_by_all, "absent"},
    mutant{bug::yield_to_slow_disk, "slow-disks"},
    mutant{bug::stand_again_soon, "slow-disks"},
    mutant{bug::keep_backlog, "slow-member"},
    mutant{bug::promise_from_before, "read-leases,holds"},
    mutant{bug::promote_by_last_look, "only-adds"},
    mutant{bug::lease_in_transfer, by_unit_test},
    mutant{bug::torn_anywhere},
    mutant{bug::skip_checksum},
    mutant{bug::name_without_sync},
    mutant{bug::free_before_sync, "pausing-jobs"},
    mutant{bug::ready_before_clear, "pausing-jobs"},
    mutant{bug::place_before_write, "pausing-jobs"},
    mutant{bug::forget_answered, "sessions"},
    mutant{bug::serve_before_applied},
    mutant{bug::answer_early},
    mutant{bug::call_unsent},
    mutant{bug::call_written_unsent},
    mutant{bug::keep_places},
    mutant{bug::accept_any_data, "members"},
    mutant{bug::never_shorten},
    mutant{bug::keep_replaced_progress, "drills"},
    mutant{bug::bulk_first, "narrow"},
    mutant{bug::whole_frames, "narrow"},
    mutant{bug::decide_late},
    mutant{bug::count_structs, "sessions"},
    mutant{bug::newest_members, "members"},
    mutant{bug::promote_early, "members,narrow"},
    mutant{bug::half_is_enough, "drills"},
    mutant{bug::sleep_through_install, by_unit_test},
    mutant{bug::stale_after_start},
    mutant{bug::keep_reserved},
    mutant{bug::recycle_in_use, by_unit_test},
    mutant{bug::keep_watches, "etcd"},
    mutant{bug::keep_truncated_members, "members"},
    mutant{bug::decide_when_proposed, "users"},
    mutant{bug::hand_over_again, "drills"},
    mutant{bug::allow_nested, "users"},
    mutant{bug::keep_tokens, "users"},
    mutant{bug::keep_lost_watches, "users"},
    mutant{bug::ready_at_once, "users"},
    mutant{bug::forget_rights, "users"},
    mutant{bug::count_own_pause, "timing-drills"},
    mutant{bug::lower_at_once, "timing-drills"},
    mutant{bug::heartbeat_untied, "timing-drills"},
    mutant{bug::keep_promise_in, "timing-drills"},
    mutant{bug::keep_old_line, "timing-drills"},
    mutant{bug::close_by_heartbeats, "timing-drills"},
    mutant{bug::witness_by_patience, "timing-drills"},
    mutant{bug::keep_removed_patience, "timing-drills"},
    mutant{bug::mark_apart, "links"},
    mutant{bug::jump_unconditional, "links"},
    mutant{bug::resume_late, "links"},
    mutant{bug::forget_deletions, "links"},
    mutant{bug::part_as_whole, "links"},
    mutant{bug::as_of_arrival, "links"},
    mutant{bug::as_of_own_clock, "links"},
    mutant{bug::as_of_stale_read, "links"},
    mutant{bug::good_too_early, "links"},
    mutant{bug::range_passes_copy, "links"},
    mutant{bug::marks_echo, "links"},
    mutant{bug::follow_wiped_home, "links"},
    mutant{bug::skip_proof, "links"},
    mutant{bug::open_before_caught_up, "standby"},
    mutant{bug::forget_last_leases, "standby"},
    mutant{bug::abort_keeps_fence, "standby"},
    mutant{bug::count_batch_twice, "hotstuff,liar"},
    mutant{bug::time_on_one_word, "hotstuff,liar"},
    mutant{bug::end_by_clocks, "attrition"},
    mutant{bug::stay_mute, "level-10"},
    mutant{bug::snapshot_on_one_word, "hotstuff,liar"},
    mutant{bug::digest_without_ledger, "hotstuff,liar"},
    mutant{bug::foreign_caller, "hotstuff,liar"},
    mutant{bug::own_delivery_numbers, "keyspaces"},
    mutant{bug::read_ignores_queue, "keyspaces"},
    mutant{bug::snapshot_passes_queue, "keyspaces"},
    mutant{bug::install_skips_idle, "keyspaces"},
    mutant{bug::forget_idle_leases, "keyspaces"},
    mutant{bug::deleted_goes_default, "keyspaces"},
    mutant{bug::reply_to_first_group, "groups"},
    mutant{bug::remove_before_groups, "groups,members"},
    mutant{bug::found_group_anew, "groups,members"},
    mutant{bug::found_again, "emptied"},
    mutant{bug::hide_split, "emptied,three"},
    mutant{bug::restore_unleased, "restore,leases"},
    mutant{bug::back_up_damage, "damaged-snapshots"},
    mutant{bug::keep_deleted_values, "deleted-keyspace"},
    mutant{bug::removal_unknown, by_unit_test},
    mutant{bug::own_routes_only, "routes"},
    mutant{bug::open_default, "closed-default"},
    mutant{bug::orphan_is_user, "routes"},
    mutant{bug::deny_when_cut_off, "routes"},
    mutant{bug::list_witness, "maintenance,keyspaces,witness"},
    mutant{bug::empty_db_size, "maintenance"},
    mutant{bug::voter_as_learner, "maintenance"},
    mutant{bug::drop_last_deletions, "maintenance"},
    mutant{bug::hash_only_present, "maintenance"},
    mutant{bug::strangers_list, "users"},
    mutant{bug::paused_calls_hold, "lasting-unread"},
    mutant{bug::ignore_memory_limit, "lasting-settings"},
    mutant{bug::restart_leases, "lasting-elections"},
    mutant{bug::any_cluster_bars, "rebuild"},
    mutant{bug::refused_as_silent, "rebuild"},
    mutant{bug::repair_by_founders, "members"},
    mutant{bug::create_before_free, by_unit_test},
    mutant{bug::no_debug_vars, "maintenance"},
    mutant{bug::witness_for_any_group, "groups,witness,three,lasting-cut"},
    mutant{bug::hand_to_slow_disk, "groups,lasting-slow-disk"},
    mutant{bug::count_cut_voters, "three,lasting-cut"},
    mutant{bug::count_full_voters, "three,lasting-full-disk"},
    mutant{bug::back_up_old_snapshot, "backups"},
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

std::string_view features_of_mutant(std::string_view name) {
  for (const mutant& m : mutants)
    if (test::name_of(m.what) == name) return m.needs;
  return {};
}

} // namespace quorumd::sim
