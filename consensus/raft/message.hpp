#pragma once

#include "consensus/types/configuration.hpp"
#include "consensus/types/entry.hpp"
#include "consensus/types/ids.hpp"

#include <cstdint>
#include <variant>
#include <vector>

namespace quorumd::raft {

/// Asks for a vote (paper §5.2), or for a pre-vote: whether the receiver would give its vote (thesis §9.6). With
/// `transfer`, the leader itself requested this election, so the receiver ignores the leader's lease (thesis §3.10).
struct vote_request {
  quorumd::term term; ///< term of the election; for a pre-vote, the next term
  log_index last_index;
  quorumd::term last_term;
  bool pre_vote = false;
  bool transfer = false;
};

/// A refusal belongs to an election in the responder's term, or to a pre-vote for a later one.
struct vote_response {
  quorumd::term term; ///< the responder's own term; for a granted pre-vote, the term of the request
  bool pre_vote = false;
  bool granted = false;
};

/// Entries after (prev_index, prev_term), or none (paper §5.3). `round` numbers the quorum probes of one leadership. An
/// answer repeats it if the request has the responder's term.
struct append_request {
  quorumd::term term;
  log_index prev_index;
  quorumd::term prev_term;
  log_index commit;
  std::uint64_t round = 0;
  std::vector<entry> entries;
  bool is_notice = false; ///< it only tells of a commit, and needs no acknowledgement
};

/// If accepted, the follower's log equals the leader's up to `match` and is durable there. If refused, the entry at
/// `rejected` (the request's prev_index) is missing or has another term. `conflict_term` is the term found there, or 0
/// if the log ends before it. `conflict_index` is the first index with that term, or the index after the last entry.
struct append_response {
  quorumd::term term;
  bool accepted = false;
  log_index match;
  log_index rejected;
  quorumd::term conflict_term;
  log_index conflict_index;
  std::uint64_t round = 0;
  /// Set and read only by the drivers: the microseconds from the arrival of the entry at `match` to this answer. 0:
  /// unknown.
  std::uint32_t held_us = 0;
};

/// Shows that the leader is alive. `commit` is at most the index that this follower has matched.
struct heartbeat {
  quorumd::term term;
  log_index commit;
  std::uint64_t round = 0;
  std::uint64_t sent_us = 0;   ///< by the leader's clock, which only the leader can interpret
  std::uint32_t within_us = 0; ///< the next heartbeat leaves within this time; 0: no promise
  bool is_notice = false;      ///< it only tells of a commit, and needs no answer
};

/// Also answers messages from leaders and candidates of an older term. Then `round` is 0, and only the term has a
/// meaning.
struct heartbeat_response {
  quorumd::term term;
  std::uint64_t round = 0;
  std::uint64_t sent_us = 0;    ///< copied from the heartbeat
  std::uint32_t promise_us = 0; ///< the sender helps no other node become leader for this long; 0: no promise
  /// Set and read only by the drivers: the patience that the sender wants to use. 0: it needs no faster heartbeats.
  std::uint32_t patience_us = 0;
};

/// A complete snapshot from the leader of `term`, stored durably in a file. The driver that received it passes this
/// message to the core.
struct install_snapshot {
  quorumd::term term;
  snapshot_mark mark;
};

/// The leader asks a follower to campaign at once (thesis §3.10).
struct timeout_now {
  quorumd::term term;
};

/// Identifies a read. It is unique for each node and boot, so a late answer never matches another read.
struct read_context {
  boot_id boot;
  std::uint64_t sequence = 0;

  friend bool operator==(const read_context&, const read_context&) = default;
};

/// A follower asks the leader for a read index (thesis §6.4).
struct read_index_request {
  quorumd::term term; ///< the follower's term
  read_context context;
};

/// The follower must apply this index before it serves the read. Not ok if the sender cannot answer.
struct read_index_response {
  quorumd::term term;
  read_context context;
  bool ok = false;
  log_index index;
  quorumd::term index_term; ///< term of the committed entry at `index`; 0: unknown
};

using message =
    std::variant<vote_request, vote_response, append_request, append_response, heartbeat, heartbeat_response,
                 install_snapshot, timeout_now, read_index_request, read_index_response>;

/// A message with its receiver.
struct outgoing {
  node_id to;
  raft::message message;
};

} // namespace quorumd::raft
