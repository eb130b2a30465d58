#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/snapshots/replay_peak.hpp"
#include "daemon/node/raft/snapshots/snapshot_schedule.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::node {

/// The transfers of snapshots, for whose sake the log is kept longer.
class snapshot_holders {
 public:
  virtual ~snapshot_holders() = default;
  /// The lowest index, not below `floor`, after which the log must be kept; nothing if it need not be.
  [[nodiscard]] virtual std::optional<log_index> pinned(log_index floor) const = 0;
  /// How many snapshot intervals the log that is kept for them may take.
  [[nodiscard]] virtual std::uint64_t intervals() const = 0;
  /// Another snapshot is the newest now.
  virtual void renewed() = 0;
  /// The snapshot that this member receives, if any. It takes the place of the next own one.
  [[nodiscard]] virtual std::optional<storage::space_claim> receiving() const = 0;
};

/// Takes snapshots of the state machine while it continues to change: a cursor yields bounded slices of one
/// revision, and a worker writes them. Then the log may begin later.
///
/// A snapshot never waits for the log, because the log may wait for the space that the snapshot frees. So it can be
/// ahead of the durable log. It holds only committed entries, and a start treats it like one that was received.
///
/// The taker claims the disk space of the next snapshot from the log. If disk space or memory runs short meanwhile, the
/// writes wait, and the snapshot finishes. Belongs to the group's loop.
class snapshot_taker final : public snapshot_producer {
 public:
  snapshot_taker(const turn_context& turn, const snapshot_policy& policy, log_index joined_at, raft::core& core,
                 const raft::soft_state& soft, storage::wal& wal, const snapshot_folder& folder, apply_queues& stores,
                 const applier& state, snapshot_holders& holders)
      : turn_(turn)
      , policy_(policy)
      , joined_at_(joined_at)
      , core_(core)
      , soft_(soft)
      , wal_(wal)
      , folder_(folder)
      , stores_(stores)
      , state_(state)
      , memory_(stores.memory())
      , holders_(holders)
      , pace_(turn.loop, *this, policy.rate)
      , due_(turn.loop)
      , ready_(turn.loop)
      , schedule_(policy, core.group(), wal, stores, state)
      , peak_(memory_) {}

  /// Endless: takes a snapshot whenever one is due. Cancelled to end.
  [[nodiscard]] coro::task<void> run();

  /// Whether disk space or memory is scarce, or the snapshot in progress is overdue.
  [[nodiscard]] bool is_urgent() const override;
  [[nodiscard]] log_index needs_space_below() const override;
  std::string take_backup() override {
    take_now();
    return last_failure_;
  }
  /// For everything that the group's snapshots write.
  [[nodiscard]] snapshot_pace& pace() { return pace_; }
  /// The state machine has applied more.
  void applied();
  /// Looks at the size of the log and at the free space; called a few times a second.
  void maintain();
  /// The log's durable end has moved.
  void log_persisted() {
    if (is_ahead_) shorten_log();
  }
  /// The snapshots up to that index are replaced or removed: gives up the one that is being taken.
  void forget(log_index installed);
  /// The state is corrupt: gives up the snapshot that is being taken. The log keeps its entries.
  void give_up(std::string why);
  /// Takes another snapshot, even if nothing was applied since the last one. Call this again until there is one.
  void take_now();
  /// The log shall not keep the applied entries up to the index, except for a transfer. Call this again until they are
  /// gone.
  void drop_through(log_index index);
  /// The index of the last snapshot taken since the start; 0: none, or one was installed since. On a full volume, the
  /// recovered one counts too.
  [[nodiscard]] log_index newest() const { return newest_.index; }
  /// Why the last try failed; empty if it did not.
  [[nodiscard]] const std::string& last_failure() const { return last_failure_; }

 private:
  [[nodiscard]] coro::task<storage::result<storage::snapshot_file>> take();
  [[nodiscard]] coro::task<storage::result<void>> write_blocks(storage::snapshot_writer& writer);
  void follow_deletions();
  void lower_peak();
  void count_deleted(std::uint64_t bytes);
  [[nodiscard]] std::uint64_t expected_bytes() const;
  [[nodiscard]] bool would_free_log() const;
  [[nodiscard]] storage::log_relief relief() const;
  [[nodiscard]] bool is_due_by_space() const;
  void claim_space();
  void adopt_recovered();
  [[nodiscard]] snapshot_mark mark_at(log_index index) const;
  void end_writing();
  void end_blocks();
  [[nodiscard]] bool hurries() const;
  void abandon();
  void shorten_log();
  [[nodiscard]] log_index keep_from() const;
  void failed(const storage::error& e);
  void check_excess();
  [[nodiscard]] bool has_whole_state() const;
  [[nodiscard]] bool too_early() const;

  const turn_context& turn_;
  const snapshot_policy& policy_;
  const log_index joined_at_;
  raft::core& core_;
  const raft::soft_state& soft_;
  storage::wal& wal_;
  const snapshot_folder& folder_;
  apply_queues& stores_;
  const applier& state_;
  memory_budget& memory_;
  snapshot_holders& holders_;
  snapshot_pace pace_;
  coro::event due_;
  coro::event ready_;                  ///< a further keyspace has reached the snapshot's index
  std::optional<group_blocks> blocks_; ///< the current snapshot's, until they are written
  wire::byte_buffer block_;
  snapshot_mark mark_;              ///< the current snapshot's
  snapshot_mark newest_;            ///< the last one since the start, unless one was installed since
  log_index shortened_to_;          ///< the last new beginning of the log
  bool is_ahead_ = false;           ///< the log was last shortened before it had reached that snapshot
  bool kept_for_transfers_ = false; ///< the log may be shortened when the transfers end
  log_index unwanted_;              ///< the entries up to here do not trail a snapshot
  log_index unpinned_;              ///< the entries up to here do not even stay for a transfer or an archiver
  snapshot_schedule schedule_;
  replay_peak peak_;
  coro::time_point failed_at_;      ///< the last failure
  coro::time_point not_before_;     ///< after a failure
  coro::time_point taken_at_;       ///< the last snapshot
  coro::time_point rests_until_;    ///< after a snapshot on a full volume: only a lack of headroom causes another
  coro::time_point applied_at_;     ///< when the state was last seen at a new index
  log_index applied_;               ///< that index
  std::uint64_t stored_bytes_ = 0;  ///< the state's full size at the current snapshot
  std::uint64_t memory_bytes_ = 0;  ///< its memory then
  std::uint64_t written_bytes_ = 0; ///< its file's size so far
  std::uint64_t encoded_bytes_ = 0; ///< the same before compression
  std::uint64_t excess_bytes_ = 0;  ///< the last file was that much larger than its state
  std::uint64_t deleted_bytes_ = 0; ///< the memory of deleted keyspaces that the current snapshot may hold
  bool is_writing_ = false;         ///< until the current snapshot has failed, or has replaced the old file
  std::uint64_t found_no_room_ = 0; ///< size of the state when the disk was too full for it; 0: it was not
  bool is_oversized_ = false;       ///< the log lacks space, and that excess is the cause
  std::string last_failure_;
  bool taking_ = false;
  bool forgotten_ = false;
  bool restarted_ = false; ///< an attempt since the last snapshot was outdated
  std::string given_up_;   ///< why the current one must not be published; empty: it may
};

} // namespace quorumd::node
