#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quorumd::node {

/// docs/operating/clients.md explains the stages.
enum class request_stage : std::uint8_t { queue, commit, apply, forward, read_index, read };

/// Finds the stage in which one request spends the most time. Belongs to the loop that has the request.
class stage_timer {
 public:
  explicit stage_timer(coro::time_point received = {})
      : received_(received)
      , since_(received) {}

  void enter(request_stage next, coro::time_point now) {
    if (next == stage_) return;
    stop(now);
    stage_ = next;
  }
  /// Ends the current stage. `now` may be a little stale.
  void stop(coro::time_point now) {
    longest_ = std::max(longest_, std::pair<coro::duration, request_stage>(now - since_, stage_));
    since_ = std::max(since_, now);
  }

  [[nodiscard]] coro::time_point received() const { return received_; }
  [[nodiscard]] std::pair<coro::duration, request_stage> longest() const { return longest_; }

 private:
  coro::time_point received_;
  coro::time_point since_;
  std::pair<coro::duration, request_stage> longest_{};
  request_stage stage_ = request_stage::queue;
};

} // namespace quorumd::node
