#pragma once

#include "consensus/types/ids.hpp"
#include "coro/mailbox.hpp"
#include "metrics/histogram.hpp"

#include <cstdint>
#include <vector>

namespace quorumd::node {

/// The snapshots that this node has sent since its start.
struct snapshot_traffic {
  std::uint64_t file_bytes = 0;       ///< sizes of their files
  std::uint64_t known_bytes = 0;      ///< not sent, because the receivers had them
  std::uint64_t copied_unix_ms = 0;   ///< when a client last copied a whole snapshot; 0: never
  std::uint64_t archived_unix_ms = 0; ///< see client::status_row::archived_ms
};

/// The measurements of one group, in nanoseconds. Batches are counts. Belongs to the group's loop.
struct group_metrics {
  using histogram = metrics::histogram;

  /// A write at the leader, from its own client or from a follower. The stages follow each other; only `encode` and
  /// `sync` are parts of `commit`.
  struct put_stages {
    histogram inbox;   ///< from the session's hand-over until a turn took it
    histogram propose; ///< until it was in the core's log
    histogram encode;  ///< from there until it was queued for all peers and the log
    histogram sync;    ///< from its proposal until it was durable here
    histogram commit;  ///< from its proposal until it was committed
    histogram apply;   ///< until it was applied
    histogram answer;  ///< until its answer was handed to the session
    histogram whole;   ///< from its arrival until then
    histogram forward; ///< on a follower: from forwarding until the leader's answer
    histogram batch;   ///< writes proposed at a time
  } put;

  struct read_stages {
    histogram inbox; ///< from the session's hand-over until a turn took it
    histogram round; ///< until its index was known; on a follower with the way to the leader
    histogram apply; ///< until that index was applied
    histogram whole; ///< from its arrival until its answer was handed to the session
    histogram batch; ///< reads asked for at a time
    histogram lease; ///< reads that the leader's lease answered without a round
  } read;

  /// Only a HotStuff member has these.
  struct hotstuff_stages {
    histogram sign;
    histogram verify;
    histogram journal;          ///< a signature waits for its state to be durable
    std::uint64_t messages = 0; ///< sent for consensus, without batches
    std::uint64_t batch_messages = 0;
  } hotstuff;

  /// How a leader sees a follower.
  struct peer_stages {
    node_id id;
    histogram acknowledged; ///< from a write's proposal until the follower's acknowledgement
    histogram wire;         ///< its part in queues, sockets and the network
    histogram sync;         ///< its part for the follower's disk, as the follower reports
  };
  std::vector<peer_stages> peers; ///< sorted by id

  histogram turn;           ///< one turn
  histogram hold;           ///< on a follower: from taking entries until they were durable
  histogram apply_slice;    ///< applying committed entries, without a pause
  histogram apply_batch;    ///< entries applied without a pause
  histogram snapshot_slice; ///< one slice of records for a snapshot, on the group's loop
  snapshot_traffic snapshots_sent;
  std::uint64_t leader_changes = 0; ///< a leader became known, after another one or none
  /// Writes of this node's clients that ended without a result: at their deadline, without a leader, or when the
  /// connection to the leader broke.
  std::uint64_t writes_failed = 0;
  std::uint64_t slow_applies = 0;    ///< commands whose slices took over 100 ms from the first to the last
  std::uint64_t late_heartbeats = 0; ///< the leader's loop was held up for over raft.heartbeat when one was due

  /// Adds the measurements of a further Raft group. Its changes of leaders do not count.
  void add(const group_metrics& other);
};

/// The waits in the mailboxes of a group.
struct group_mailboxes {
  coro::mailbox_metrics writes;
  coro::mailbox_metrics reads;
  coro::mailbox_metrics peers;
  coro::mailbox_metrics calls;
};

/// Requests that wait in a group now.
struct queue_depths {
  std::uint64_t proposed = 0;       ///< in the log, not yet applied
  std::uint64_t forwarded = 0;      ///< sent to the leader
  std::uint64_t waiting = 0;        ///< for a leader, or for their turn
  std::uint64_t reads = 0;          ///< for their index, or to be served
  std::uint64_t sessions = 0;       ///< open sessions of clients
  std::uint64_t reserved_bytes = 0; ///< on the streams to members, for answers to forwarded writes

  void add(const queue_depths& other);
};

} // namespace quorumd::node
