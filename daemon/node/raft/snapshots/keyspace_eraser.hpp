#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"

#include <cstdint>

namespace quorumd::node {

/// Removes the values of deleted keyspaces from this member's files: from the group's snapshots and from the log.
///
/// It compares catalog::vanished_changes() with the number that a file records after each erasure. So it also finds a
/// deletion that came in a snapshot, or before a crash. Belongs to the group's loop.
class keyspace_eraser {
 public:
  keyspace_eraser(const turn_context& turn, storage::wal& wal, const snapshot_folder& folder,
                  const apply_queues& stores, snapshot_taker& taker)
      : turn_(turn)
      , wal_(wal)
      , folder_(folder)
      , stores_(stores)
      , taker_(taker) {}

  /// Called a few times a second.
  void maintain();

 private:
  [[nodiscard]] coro::task<void> run(std::uint64_t changes);
  [[nodiscard]] coro::task<storage::result<void>> erase(std::uint64_t changes);
  [[nodiscard]] coro::task<void> drop_from_log(log_index through);

  const turn_context& turn_;
  storage::wal& wal_;
  const snapshot_folder& folder_;
  const apply_queues& stores_;
  snapshot_taker& taker_;
  revision seen_;            ///< the catalog's, at the last look
  std::uint64_t erased_ = 0; ///< vanished changes
  coro::time_point next_look_;
  bool running_ = false;
};

} // namespace quorumd::node
