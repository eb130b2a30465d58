#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Drops a follower's log, and if need be its snapshot, when they take the space of the snapshot that replaces them.
/// The member would be stuck for ever otherwise.
///
/// Until a snapshot is published, the state is only in this member's memory. That loses no write: the offered snapshot
/// is beyond this log, so a majority without this member has every committed entry of it. The log keeps its end, so the
/// member votes as before. A start fetches the snapshot that it lacks, even without a leader. Belongs to the group's
/// loop.
class replaced_log {
 public:
  replaced_log(const turn_context& turn, raft::core& core, storage::wal& wal, const snapshot_folder& folder,
               const apply_queues& stores, const applier& state, const std::vector<node_id>& witnesses,
               snapshot_taker& taker)
      : turn_(turn)
      , core_(core)
      , wal_(wal)
      , folder_(folder)
      , stores_(stores)
      , state_(state)
      , witnesses_(witnesses)
      , taker_(taker) {}

  /// A peer's snapshot of that mark and size has met a full volume.
  [[nodiscard]] coro::task<void> make_way(snapshot_mark offered, std::uint64_t bytes);
  /// The snapshot is published. The log records it after the entries in its queue, and they may need space too.
  void installing(const snapshot_mark& mark) { published_ = mark; }
  /// It has replaced the state.
  void installed();
  /// Called a few times a second.
  void maintain(bool is_receiving);

 private:
  [[nodiscard]] bool may_drop() const;
  [[nodiscard]] bool is_redundant(const snapshot_mark& offered) const;
  void drop_log();
  void free_before(const snapshot_mark& published);
  [[nodiscard]] coro::task<void> remove_snapshots_below(log_index keep);

  const turn_context& turn_;
  raft::core& core_;
  storage::wal& wal_;
  const snapshot_folder& folder_;
  const apply_queues& stores_;
  const applier& state_;
  const std::vector<node_id>& witnesses_;
  snapshot_taker& taker_;
  bool lacks_snapshot_ = false;
  coro::time_point keeps_room_until_; ///< an own snapshot would take the space that was freed for the transfer
  std::optional<snapshot_mark> published_;
  bool has_removed_ = false; ///< the snapshots before the published one
};

} // namespace quorumd::node
