#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/measuring/stage_recorder.hpp"
#include "daemon/node/common/requests/keyspace_queue.hpp"
#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queue.hpp"
#include "daemon/node/common/requests/sink_set.hpp"
#include "daemon/node/common/requests/write_failures.hpp"
#include "daemon/node/raft/writes/batch_merger.hpp"
#include "daemon/node/raft/writes/batch_rhythm.hpp"
#include "daemon/node/raft/writes/forwarder.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/store_quota.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace quorumd::node {

/// The member to forward to; 0 if there is none.
[[nodiscard]] node_id reachable_leader(const raft::soft_state& s, const wire::peer_sender& transport);

struct write_limits {
  std::size_t waiting_max = 65'536; ///< requests that wait for a leader
  /// Bytes of commands that are on their way at a time: proposed and not applied, or forwarded and not answered. Enough
  /// to keep the disks busy; the others wait for their turn.
  std::size_t ahead_bytes_max = std::size_t{4} * 1024 * 1024;
  std::size_t bulk_ahead_bytes_max = std::size_t{1} * 1024 * 1024; ///< likewise, of bulk
  /// Likewise, for each keyspace of a cluster that has several. It includes the keyspace's queue of committed entries.
  std::size_t keyspace_ahead_bytes_max = std::size_t{1} * 1024 * 1024;
};

/// Writes of clients on their way into the log. They wait in a lane for each keyspace and client until the log has room
/// for them. The leader then appends the writes of a turn as one batch, and a follower forwards them. Belongs to the
/// group's loop.
///
/// Each turn the owner takes the writes whose turn it is:
///
///     writes.begin_turn();
///     while (write_request* r = writes.next()) writes.take(); // or hold() or remove(), as the owner decides about *r
///     writes.propose();
class write_path final : public request_queue {
 public:
  struct seams {
    coro::loop& loop;
    raft::core& core;
    const raft::soft_state& soft; ///< as it was announced last
    const storage::wal& wal;
    const wire::peer_sender& transport;
    const apply_queues& state;
    pending_table& pending; ///< gets the proposed requests
    forwarder& forwards;
    sink_set& sinks;
    write_failures& failures;
    stage_recorder& stages;
  };
  /// `uncommitted_bytes_max` is the core's limit.
  write_path(const seams& s, const write_limits& limits, std::size_t uncommitted_bytes_max)
      : seams_(s)
      , limits_(limits)
      , uncommitted_bytes_max_(uncommitted_bytes_max) {}

  void add(write_request r);

  // --- a turn ---
  void begin_turn();
  /// The write whose turn it is; null if there is none, or if no more may be on their way.
  [[nodiscard]] write_request* next();
  /// The write that next() gave goes into this turn's batch, or to the leader. It waits if its client has no room for
  /// the reply.
  void take();
  /// The write that next() gave waits, and so does its lane.
  void hold() { waiting_.block(); }
  /// The write that next() gave leaves: the caller answers it.
  [[nodiscard]] write_request remove();
  /// Appends the batch of this turn.
  void propose();
  /// When the next turn is due for the writes that wait, or for the notices of commits: time_point() for at once, max()
  /// if something else has to happen first.
  [[nodiscard]] coro::time_point due();

  /// Tries again what the core refused.
  void retry() { refused_ = false; }
  /// This node no longer leads.
  void stop_leading();

  [[nodiscard]] std::size_t size() const override { return waiting_.size(); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override { refuse(request_errc::shutting_down, {}); }

 private:
  struct command_bytes {
    std::size_t all = 0;
    std::size_t bulk = 0; ///< the part of bulk
    void add(std::size_t bytes, bool is_bulk) {
      all += bytes;
      if (is_bulk) bulk += bytes;
    }
  };
  struct proposed_batch {
    log_index last;
    command_bytes bytes;
    coro::time_point at;
    std::vector<std::pair<kv::keyspace_id, std::size_t>> by_keyspace; ///< empty without a catalog
  };
  [[nodiscard]] bool leads() const { return seams_.soft.role == raft::role::leader; }
  [[nodiscard]] command_bytes ahead() const;
  [[nodiscard]] bool may_take() const;
  [[nodiscard]] bool log_has_room(const write_request& r) const;
  [[nodiscard]] bool exceeds_uncommitted(const write_request& r) const;
  [[nodiscard]] std::size_t ahead_of(kv::keyspace_id id, const applier* state) const;
  [[nodiscard]] bool reserve_reply(write_request& r) const;
  [[nodiscard]] std::uint64_t uncommitted_entries() const;
  [[nodiscard]] coro::time_point gathers_until() const;
  bool forget_applied();
  void refuse_growth();
  void append_batch();
  void wait_again(write_request r);

  const seams seams_;
  const write_limits limits_;
  const std::size_t uncommitted_bytes_max_;
  keyspace_queue<write_request> waiting_; ///< for their turn, or for a leader
  std::vector<write_request> batch_;      ///< proposed at the end of this turn
  command_bytes batch_bytes_;
  std::vector<proposal> commands_; ///< the batch's
  batch_merger merger_;
  batch_rhythm rhythm_;
  std::deque<proposed_batch> proposed_; ///< as leader, and not applied yet
  command_bytes proposed_bytes_;
  keyspace_bytes by_keyspace_; ///< the batch and proposed_, once the cluster has a catalog
  std::vector<std::pair<kv::keyspace_id, std::size_t>> batch_by_keyspace_;
  std::size_t queued_before_ = 0;                          ///< apply_queues::queued_bytes() when the turn began
  coro::time_point notices_due_ = coro::time_point::max(); ///< the core holds them back until then; max: it does not
  bool refused_ = false;                                   ///< the core takes none now
  bool gathering_ = false;                                 ///< in this turn nothing is taken: see batch_merger
};

} // namespace quorumd::node
