#pragma once

#include "consensus/storage/wal.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"

#include <cstdint>

namespace quorumd::node {

/// Decides by the sizes of log and state when a group's next snapshot is due; see snapshot_policy. Belongs to the
/// group's loop.
class snapshot_schedule {
 public:
  snapshot_schedule(const snapshot_policy& policy, group_id group, storage::wal& wal, const apply_queues& stores,
                    const applier& state)
      : policy_(policy)
      , group_(group)
      , wal_(wal)
      , stores_(stores)
      , last_(state.applied()) {}

  /// The newest snapshot has that index, and at most about the memory of the present state and the excess.
  void restart_at(log_index index, std::uint64_t excess_bytes = 0);
  [[nodiscard]] log_index last() const { return last_; }

  /// Cheap until the entries are many.
  [[nodiscard]] bool is_due_by_entries() const;
  [[nodiscard]] bool is_due_by_bytes() const { return has_logged(interval_bytes()); }
  /// Whether the WAL has grown by as much as it may still grow, so that half of its space is left for the time of the
  /// snapshot. Cheap until then.
  [[nodiscard]] bool is_due_by_space() const { return is_short_of_space() && covers_half(); }
  [[nodiscard]] bool is_short_of_space() const;
  /// Whether a snapshot of the present state would let the log free a segment. If so, it is due before the log waits.
  [[nodiscard]] bool would_free_segment() const;
  /// About the space that the volume has for the log.
  [[nodiscard]] std::uint64_t log_space_bytes() const;
  [[nodiscard]] bool is_overdue() const;
  /// The log between two snapshots of a large state; 0 for a small one.
  [[nodiscard]] std::uint64_t long_interval_bytes() const;
  /// The log of so many intervals, at least one. Only the first is a long one.
  [[nodiscard]] std::uint64_t bytes_of(std::uint64_t intervals) const;

 private:
  /// The size of the state, as far as it justifies a long log.
  [[nodiscard]] std::uint64_t weight_bytes() const;
  /// The same; 0 for a small state.
  [[nodiscard]] std::uint64_t large_bytes() const;
  [[nodiscard]] std::uint64_t bytes_for_state() const;
  [[nodiscard]] std::uint64_t interval_bytes() const;
  [[nodiscard]] bool has_logged(std::uint64_t bytes) const;
  [[nodiscard]] bool covers_half() const;
  [[nodiscard]] std::int64_t wal_growth() const;
  /// How much earlier than after `whole` this member takes its next snapshot.
  [[nodiscard]] std::uint64_t earlier(std::uint64_t whole) const;

  const snapshot_policy& policy_;
  const group_id group_;
  storage::wal& wal_;
  const apply_queues& stores_;
  log_index last_;
  std::uint64_t excess_bytes_ = 0;
  std::uint64_t largest_bytes_ = 0; ///< the state's size at any snapshot so far
  /// About log_budget::logged_bytes at the newest snapshot; negative if that was before the start.
  std::int64_t logged_at_last_ = 0;
  std::uint64_t covered_bytes_ = 0; ///< the WAL between the newest snapshot and the one before
};

} // namespace quorumd::node
