#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::node {

/// Opens the newest snapshot for a backup, and compares its checksums first. An idle group keeps one snapshot for
/// months, so nothing else would find and replace a damaged one. Belongs to the group's loop.
class snapshot_checks {
 public:
  snapshot_checks(snapshot_place place, const disposal& leftovers, node::observer& observer)
      : place_(std::move(place))
      , leftovers_(leftovers)
      , observer_(observer) {}

  struct outcome {
    std::unique_ptr<storage::snapshot_reader> whole{}; ///< null: call again
    bool needs_another = false;                        ///< the newest snapshot is too old, or damaged
  };
  /// Returns soon, because a client waits. The next call continues a long check. Fails if the replacement of a damaged
  /// snapshot is damaged too.
  [[nodiscard]] coro::task<storage::result<outcome>> open(log_index at_least);
  /// Closes the files of checks that nobody has continued since then.
  void drop_before(coro::time_point then);

 private:
  struct check {
    std::unique_ptr<storage::snapshot_reader> reading;
    std::unique_ptr<storage::snapshot_reader> unread; ///< the same file
    coro::time_point paused;
  };
  [[nodiscard]] coro::task<std::shared_ptr<check>> begin(log_index at_least);
  [[nodiscard]] storage::result<outcome> found_damaged(const storage::snapshot_info& which, const storage::error& e);

  static constexpr std::size_t paused_max = 8;

  const snapshot_place place_;
  const disposal leftovers_;
  node::observer& observer_;
  std::deque<std::shared_ptr<check>> paused_;
  std::optional<storage::snapshot_info> damaged_; ///< until a snapshot is found whole
};

} // namespace quorumd::node
