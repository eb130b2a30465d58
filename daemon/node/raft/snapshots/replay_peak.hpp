#pragma once

#include "daemon/node/state/memory_budget.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quorumd::node {

/// The largest size that a group's stores had within its log. A start passes through that size again, and so does a
/// follower that catches up. Groups apply their logs independently, so their peaks from different times add up. If the
/// sum outgrows the memory, a group that has shrunk must drop that part of its log. Belongs to the group's loop.
class replay_peak {
 public:
  enum class remedy : std::uint8_t {
    none,
    snapshot,      ///< the peak is in the last snapshot, or after it
    drop_trailing, ///< it is in the entries before that snapshot
  };

  explicit replay_peak(memory_budget& memory)
      : memory_(memory) {}

  /// Call it after entries were applied.
  void follow(std::uint64_t stored_bytes) { recent_bytes_ = std::max(recent_bytes_, stored_bytes); }
  void snapshot_began(std::uint64_t stored_bytes) {
    covered_bytes_ = std::max(covered_bytes_, std::exchange(recent_bytes_, stored_bytes));
  }
  void snapshot_taken() { trailing_bytes_ = std::max(trailing_bytes_, std::exchange(covered_bytes_, 0)); }
  void trailing_dropped() { trailing_bytes_ = 0; }
  /// A received snapshot replaces the log.
  void clear() { recent_bytes_ = covered_bytes_ = trailing_bytes_ = 0; }

  /// Tells the budget how far the stores are below their peak. Call it a few times a second.
  [[nodiscard]] remedy check(std::uint64_t stored_bytes) {
    const std::uint64_t at_start = std::max({stored_bytes, recent_bytes_, covered_bytes_}) - stored_bytes;
    const std::uint64_t shrunk = std::max(stored_bytes + at_start, trailing_bytes_) - stored_bytes;
    memory_.shrinkage_changed(std::exchange(shrunk_bytes_, shrunk), shrunk);
    if (memory_.must_forget_peak(stored_bytes, at_start)) return remedy::snapshot;
    return memory_.must_forget_peak(stored_bytes, shrunk) ? remedy::drop_trailing : remedy::none;
  }

 private:
  memory_budget& memory_;
  std::uint64_t recent_bytes_ = 0;   ///< the peak since the newest snapshot began
  std::uint64_t covered_bytes_ = 0;  ///< before that, until this snapshot is published
  std::uint64_t trailing_bytes_ = 0; ///< before the published one
  std::uint64_t shrunk_bytes_ = 0;   ///< as the budget was told last
};

} // namespace quorumd::node
