#pragma once

#include "consensus/hotstuff/types.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"

namespace quorumd::node {

/// Compares the checksums of the common snapshot once a day, and when another member begins to fetch it. An idle
/// cluster keeps one snapshot for months, in which all its copies could decay. Belongs to the group's loop.
class snapshot_scrub {
 public:
  snapshot_scrub(const turn_context& turn, const snapshot_folder& folder)
      : turn_(turn)
      , folder_(folder)
      , checked_at_(turn.loop.now()) {}

  void check_soon() { is_wanted_ = true; }
  /// The disk should have a snapshot of that height, or a later one.
  void maintain(hotstuff::block_height newest);
  [[nodiscard]] bool is_damaged(hotstuff::block_height of) const { return damaged_ == of; }
  void repaired() { damaged_ = {}; }

 private:
  [[nodiscard]] coro::task<void> run(hotstuff::block_height newest);

  const turn_context& turn_;
  const snapshot_folder& folder_;
  coro::time_point checked_at_;
  hotstuff::block_height damaged_;
  bool is_wanted_ = false;
  bool busy_ = false;
};

} // namespace quorumd::node
