#pragma once

#include "daemon/node/raft/raft_context.hpp"

#include <cstdint>

namespace quorumd::node {

/// Decides by the sizes of log and state when a group's next snapshot is due; see snapshot_policy. Belongs to the
/// group's loop.
class snapshot_schedule {
 public:
  explicit snapshot_schedule(const raft_context& context)
      : context_(context)
      , policy_(context.options.snapshots)
      , last_(context.state.applied()) {}

  /// The newest snapshot has that index, and about the size of the present state.
  void restart_at(log_index index);
  [[nodiscard]] log_index last() const { return last_; }
  /// Agrees with the WAL on the disk space for the log; called a few times a second.
  void maintain();

  /// Cheap until the entries are many.
  [[nodiscard]] bool is_due_by_entries() const;
  [[nodiscard]] bool is_due_by_bytes() const { return has_logged(interval_bytes()); }
  [[nodiscard]] bool is_overdue() const;
  /// The log of so many intervals, at least one. Only the first is a long one.
  [[nodiscard]] std::uint64_t bytes_of(std::uint64_t intervals) const;

 private:
  /// 0 for a small state.
  [[nodiscard]] std::uint64_t large_bytes() const;
  [[nodiscard]] std::uint64_t bytes_for_state() const;
  [[nodiscard]] std::uint64_t interval_bytes() const;
  [[nodiscard]] bool has_logged(std::uint64_t bytes) const;
  /// How much earlier than after `whole` this member takes its next snapshot.
  [[nodiscard]] std::uint64_t earlier(std::uint64_t whole) const;

  const raft_context& context_;
  const snapshot_policy policy_;
  log_index last_;
  std::uint64_t largest_bytes_ = 0; ///< the state's size at any snapshot so far
  bool has_space_ = true;           ///< for a long interval
};

} // namespace quorumd::node
