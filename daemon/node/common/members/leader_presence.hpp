#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace quorumd::node {

/// Whether this member knows a leader, and since when it has known none. The group's loop writes it; any loop may ask.
class leader_presence {
 public:
  explicit leader_presence(coro::duration election_timeout)
      : patience_(std::max<coro::duration>(elections * election_timeout, patience_least)) {}

  // --- on the group's loop ---
  void lost(coro::time_point now) { lost_at_.store(now, std::memory_order_relaxed); }
  void found() { lost_at_.store(present, std::memory_order_relaxed); }

  // --- from any loop ---
  [[nodiscard]] bool known() const { return lost_at_.load(std::memory_order_relaxed) == present; }
  /// Whether no leader has been known for three election timeouts and three seconds. Clients that need a leader should
  /// ask another member.
  [[nodiscard]] bool missed(coro::time_point now) const {
    const coro::time_point at = lost_at_.load(std::memory_order_relaxed);
    return at != present && now - patience_ >= at;
  }

 private:
  static constexpr int elections = 3;
  static constexpr auto patience_least = std::chrono::seconds(3); ///< as long as etcd takes by default
  static constexpr coro::time_point present = coro::time_point::max();

  const coro::duration patience_;
  std::atomic<coro::time_point> lost_at_{coro::time_point()};
};

} // namespace quorumd::node
