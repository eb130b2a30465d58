#pragma once

#include "coro/task.hpp"
#include "daemon/node/raft/raft_context.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"

#include <cstdint>

namespace quorumd::node {

/// Removes the values of deleted keyspaces from this member's files: from the group's snapshots and from the log.
///
/// It compares catalog::vanished_changes() with the number that a file records after each erasure. So it also finds a
/// deletion that came in a snapshot, or before a crash. Belongs to the group's loop.
class keyspace_eraser {
 public:
  keyspace_eraser(const raft_context& context, snapshot_taker& taker)
      : context_(context)
      , taker_(taker) {}

  /// Called a few times a second.
  void maintain();

 private:
  [[nodiscard]] coro::task<void> run(std::uint64_t changes);
  [[nodiscard]] coro::task<storage::result<void>> erase(std::uint64_t changes);
  [[nodiscard]] coro::task<void> drop_from_log(log_index through);

  const raft_context& context_;
  snapshot_taker& taker_;
  revision seen_;            ///< the catalog's, at the last look
  std::uint64_t erased_ = 0; ///< vanished changes
  coro::time_point next_look_;
  bool running_ = false;
};

} // namespace quorumd::node
