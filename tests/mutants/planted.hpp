#pragma once

#include <cstdint>

namespace quorumd {

/// Deliberate bugs. The simulator and other tests must find each of them. The patches in this folder
/// plant them in a copy of the sources.
enum class bug : std::uint8_t {
  none,

  // consensus/raft
  ack_before_sync,          ///< a follower acknowledges an append before it is durable
  vote_request_before_sync, ///< a candidate asks for votes before its own vote is durable
  two_votes_a_term,         ///< a voter forgets the vote that it gave
  commit_old_term,          ///< a leader commits an older term's entry by counting (paper, figure 8)
  skip_conflict_check,      ///< a follower takes an append without comparing prev_term
  read_without_round,       ///< a leader serves reads without asking a quorum
  echo_old_round,           ///< a follower answers an older term's message with its round
  change_in_one_step,       ///< the voters change without a joint configuration
  change_while_pending,     ///< a change begins before the previous one is committed
  keep_truncated_members,   ///< a configuration stays in force after its entry was truncated
  keep_replaced_progress,   ///< the acknowledgements of a replaced member still count
  no_check_quorum,          ///< a leader goes on though no majority answers it
  count_older_answers,      ///< a leader counts answers of an older term
  vote_without_log,         ///< a voter votes for a candidate whose log is behind its own
  commit_beyond_match,      ///< a follower commits entries that it has not compared with the leader's
  truncate_always,          ///< an append truncates the log even where the entries are equal
  install_over_conflict,    ///< a snapshot keeps later entries even if their term differs
  count_learners,           ///< the acknowledgements of learners count
  new_majority_alone,       ///< a joint configuration does not ask the old majority
  vote_before_joined,       ///< a node that joined with an empty disk votes by the log of its predecessor
  vote_after_loss,          ///< a node whose log has lost its end votes by the rest of it
  read_before_commit,       ///< a new leader serves reads before it has committed an entry of its term
  lease_without_promise,    ///< followers break the promise that a lease relies on
  forget_promise,           ///< a restarted node forgets its promise
  lease_for_ever,           ///< a lease lasts until the leader hears the time
  lease_in_transfer,        ///< a leader that hands over still reads by its lease
  witness_leads,            ///< a witness stands for election
  elect_by_all,             ///< a pre-candidate waits for the answers of all voters
  commit_by_all,            ///< an entry is committed only once all voters have it
  yield_to_slow_disk,       ///< a leader with a slow disk steps down though no faster disk is known
  stand_again_soon,         ///< a candidate does not wait longer after a failed election
  keep_backlog,             ///< all entries that wait to be applied stay in memory
  witness_by_patience,      ///< the wait for a second copy of the data follows the patience

  // consensus/hotstuff
  sign_without_round,    ///< signatures do not cover the round
  commit_across_views,   ///< a certified block of step 0 commits its parent
  skip_missing_votes,    ///< a certificate without votes needs no check
  count_signer_twice,    ///< a certificate may list a member twice
  quorum_rounded_down,   ///< two thirds, rounded down, are a quorum
  vote_before_sync,      ///< a signature leaves before its state is durable
  timeout_closes_round,  ///< a timeout closes one round, and not the whole view
  vote_in_earlier_view,  ///< a timeout does not close earlier views
  opener_at_any_step,    ///< timeouts justify a block of a step above 0
  ignore_reports,        ///< a view may begin below the highest certificate that its timeouts report
  commit_beyond_epoch,   ///< the old committee commits blocks after the end of its epoch
  stay_in_epoch,         ///< a member that fetches the last block of an epoch continues in that epoch
  drop_voted_block,      ///< the journal keeps a vote without its block
  no_batch_timer,        ///< no timer runs while the leader is connected and silent
  any_commit_resets,     ///< any commit restarts the timers of all batches
  trickle_resets,        ///< each batch that counts restarts the timer of the later ones
  vote_for_names,        ///< a member votes for a block whose batches it lacks
  order_before_spread,   ///< a leader proposes a heavy batch as soon as a quorum holds it
  send_again_by_time,    ///< a batch is sent again although no probe has shown its loss
  foreign_caller,        ///< a batch may name an origin that has not signed it
                         // daemon/node/ledger and daemon/node/hotstuff
  count_batch_twice,     ///< a batch counts again if a leader repeats it
  time_on_one_word,      ///< the log's time follows the latest clock of any member
  end_by_clocks,         ///< an epoch ends by the clocks of members that cannot vote
  stay_mute,             ///< a member that has timed out alone gets no new epoch
  snapshot_on_one_word,  ///< one member's report vouches for a snapshot
  digest_without_ledger, ///< a snapshot's digest omits the state that chooses leaders
  // consensus/storage
  accept_stale_batch, ///< recovery accepts a valid batch of another segment or number
  free_last_vote,     ///< a new segment does not repeat the terms and votes of the groups
  torn_anywhere,      ///< recovery takes any damage in the last segment for a torn tail
  seal_only_at_stop,  ///< an idle log stays unsealed
  skip_checksum,      ///< recovery does not compare the checksums of batches
  name_without_sync,  ///< a new segment is used before its name is durable
  free_before_sync,   ///< old segments are freed before the copy of their state is durable
  ready_before_clear, ///< a segment is used before its old content is overwritten
  place_before_write, ///< entries are looked up where a batch is about to be written
  recycle_in_use,     ///< a segment is reused while entries are read from it
  cut_without_sync,   ///< a start cuts off the old segment's last batch without a sync, and expects it to stay cut

  // wire
  bulk_first,          ///< appends and snapshots overtake heartbeats
  whole_frames,        ///< a large message is sent in one piece, so that others wait for it
  close_by_heartbeats, ///< a silent stream is closed after six configured heartbeats, whatever the patience is

  // daemon/kv
  skip_on_resume,    ///< a watcher that has room again skips a change
  split_revision,    ///< the rest of a revision is lost after its first part was delivered
  decide_late,       ///< a nested transaction compares with what the enclosing one has changed
  count_structs,     ///< every second member counts the size of its structs, so that states differ between builds
  allow_nested,      ///< the operations of nested transactions need no permission
  keep_tokens,       ///< a token outlives its user
  range_passes_copy, ///< the deletion of a range may change a copy

  // daemon/node
  decide_when_proposed,  ///< a write is allowed by the rights at its arrival, not by those at its place in the log
  complete_by_index,     ///< a request is answered by an entry of another term at its index
  ignore_sessions,       ///< a command that is sent again takes effect again
  join_anywhere,         ///< any member lets a node join, even as a voter
  forget_answered,       ///< a command takes effect again after its client has the answer
  serve_before_applied,  ///< a read is served before its index is applied
  call_unsent,           ///< a request is reported as not applied though it was forwarded to a leader
  accept_any_data,       ///< a member may start with the data directory of another node
  never_shorten,         ///< snapshots do not shorten the log
  age_by_answer,         ///< the age of a read counts from the leader's answer, not from the question
  expire_by_follower,    ///< a new leader counts a lease's time from when it applied the grant
  renew_without_quorum,  ///< a leader renews leases though no majority has confirmed it
  forget_checkpoint,     ///< a renewal ignores the lease's last checkpoint
  answer_early,          ///< a follower answers a write before its own state has it
  newest_members,        ///< a snapshot records the newest members, not those at its index
  promote_early,         ///< a learner becomes a voter before it has caught up
  half_is_enough,        ///< a change may leave exactly half of the voters running
  sleep_through_install, ///< an installed snapshot does not wake the reads that wait for its index
  stale_after_start,     ///< serializable reads are served before the restarted node has recovered
  keep_reserved,         ///< room reserved for an answer is lost when the stream breaks
  promise_from_before,   ///< a follower's promise runs from before the leader's message arrived
  promote_by_last_look,  ///< a learner has caught up only if it holds the log's end of 50 ms ago
  keep_lost_watches,     ///< a watch goes on after its user has lost the permission
  hand_over_again,       ///< a stopping leader asks the same member to take over until its time is up
  ready_at_once,         ///< a member with a new data directory answers from its state while it replays the log
  ack_while_gathering,   ///< a spare follower acknowledges entries that it has not written yet
  forget_rights,         ///< a member enforces a change of rights that its next start may not apply

  // daemon/node/timing
  count_own_pause,       ///< a node's own pause counts as the leader's silence
  lower_at_once,         ///< the patience falls as soon as the line allows it
  heartbeat_untied,      ///< the leader's heartbeats ignore the patience of its followers
  keep_promise_in,       ///< the promised time counts as lateness
  keep_old_line,         ///< a new leader is judged by the line of the old one
  keep_removed_patience, ///< the patience of a removed member still counts

  // daemon/api
  keep_places,  ///< requests of a broken connection count as under way for ever
  keep_watches, ///< watches of a broken stream take memory for ever

  // daemon/client
  call_written_unsent, ///< a request is reported as not sent though it was written to the connection

  // daemon/replication/link
  mark_apart,         ///< the mark is written after the changes, not with them
  jump_unconditional, ///< a jump does not compare the mark
  resume_late,        ///< a link continues one revision after the one that it needs
  forget_deletions,   ///< a comparison keeps the keys that the home lacks
  part_as_whole,      ///< a part of a jump is marked as whole
  as_of_arrival,      ///< as_of is the time when the jump was written
  as_of_own_clock,    ///< as_of is the site's time, also at the centre
  as_of_stale_read,   ///< a check does not read the home's revision linearizably
  good_too_early,     ///< the mode is good before the copy has caught up
  marks_echo,         ///< a mark is written whenever the home's revision moves
  follow_wiped_home,  ///< a link takes a new home for the old one
  skip_proof,         ///< a link trusts the id of a home, whatever its timelines say

  // daemon/replication/standby
  open_before_caught_up, ///< a standby opens without the revisions that came just before the fence
  forget_last_leases,    ///< a promotion omits the leases that were granted just before the fence
  abort_keeps_fence,     ///< an abort does not open the source again

  // keyspaces
  own_delivery_numbers,  ///< each keyspace numbers its deliveries, so the client port's cache mixes them up
  read_ignores_queue,    ///< a keyspace counts the entries in its queue as applied
  snapshot_passes_queue, ///< a snapshot does not wait for the queue of a keyspace
  install_skips_idle,    ///< a keyspace without work keeps its store when a snapshot is installed
  forget_idle_leases,    ///< a new leader does not visit idle keyspaces
  deleted_goes_default,  ///< a command for a deleted keyspace is applied to `default`
  reply_to_first_group,  ///< answers that name no group all go to the first
  remove_before_groups,  ///< a member is removed while further groups still count its vote
  found_group_anew,      ///< a further group begins with today's voters, on a member that comes late

  // lasting faults and backups
  witness_for_any_group, ///< a further group commits with a witness although another member leads group 1
  hand_to_slow_disk,     ///< leadership moves to a member with a slow disk, again and again
  count_cut_voters,      ///< `status` counts on voters that cannot reach each other
  count_full_voters,     ///< `status` counts on a voter with a full disk
  back_up_old_snapshot,  ///< a backup is the newest snapshot, however old

  // operators, tenants and etcd's API
  found_again,         ///< an empty member founds a cluster although another member knows its earlier directory
  hide_split,          ///< two clusters of one name refuse each other without an alarm
  restore_unleased,    ///< a restore to a revision brings a key back without its ended lease
  back_up_damage,      ///< a backup uses a damaged snapshot again and again
  keep_deleted_values, ///< the values of a deleted keyspace stay in an idle log
  removal_unknown,     ///< a leader that removes itself reports an unknown outcome
  own_routes_only,     ///< a member ignores the routes of the other members
  open_default,        ///< a client without a keyspace reaches a closed `default`
  orphan_is_user,      ///< the certificate of a deleted keyspace counts as a user elsewhere
  list_witness,        ///< a tenant's list of members names the witness
  deny_when_cut_off,   ///< a cut-off member says that a new keyspace does not exist
  paused_calls_hold,   ///< paused calls use up the budget of their connection
  empty_db_size,       ///< an empty store reports a size of zero
  voter_as_learner,    ///< MemberAdd calls a new voter a learner
  drop_last_deletions, ///< a snapshot lacks the deletions of the compacted revision
  hash_only_present,   ///< HashKV knows no past revision
  strangers_list,      ///< strangers may list members and renew leases
  restart_leases,      ///< each new leader gives the leases their full time again
  any_cluster_bars,    ///< a member of a cluster with another token prevents a first start
  repair_by_founders,  ///< a repair without a snapshot asks only the founding members
  create_before_free,  ///< a start on a full disk creates a file before it frees its reserve
  refused_as_silent,   ///< `status` says that a refused member does not answer
  no_debug_vars,       ///< /debug/vars is missing
  ignore_memory_limit, ///< the limit of the container sizes nothing
};

/// Whether this program is built from the patched copy.
#ifdef QUORUMD_MUTANTS
inline constexpr bool has_mutants = true;
#else
inline constexpr bool has_mutants = false;
#endif

inline bug planted_now = bug::none; ///< see tests/support/planted_bug.hpp

[[nodiscard]] inline bool planted(bug b) {
  return planted_now == b;
}

} // namespace quorumd
