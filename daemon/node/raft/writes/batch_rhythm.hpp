#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>

namespace quorumd::node {

/// Predicts a leader's next batch from the gap between the last two. Each batch tells the followers what is committed.
/// If one comes soon, the leader saves a message to each follower, its answer, and a turn at both ends. Belongs to the
/// group's loop.
class batch_rhythm {
 public:
  /// Watchers at a follower get their events at most this much later.
  static constexpr coro::duration gap_max = std::chrono::milliseconds(2);

  void proposed(coro::time_point now) {
    const coro::duration gap = now - last_;
    last_ = now;
    next_by_ = gap > gap_max ? coro::time_point() : now + std::min(2 * gap, gap_max);
  }
  /// A time in the past: no batch is expected.
  [[nodiscard]] coro::time_point next_by() const { return next_by_; }

 private:
  coro::time_point last_;
  coro::time_point next_by_;
};

} // namespace quorumd::node
