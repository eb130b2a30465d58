#pragma once

#include "coro/clock.hpp"
#include "daemon/protocol/log_shipping.hpp"

#include <algorithm>

namespace quorumd::archive {

/// The members agree on the time more closely, so a longer step back is a fault of the clocks.
inline constexpr std::uint64_t setback_ms_max = 1000;
inline constexpr const char* clocks_disagree = "the members' clocks disagree: see 'quorumd status'";

/// The cluster's time, as the members' replies show it. The archiver's own clock dates no object.
class cluster_time {
 public:
  /// A command without a time is recent for `settling_time`.
  explicit cluster_time(coro::duration settling_time)
      : settling_time_(settling_time) {}

  void take(const client::log_reply& r) {
    latest_ms_ = std::max(r.latest_ms, r.unix_ms);
    is_known_ = r.unix_ms != 0;
    if (started_ms_ == 0) started_ms_ = latest_ms_;
  }
  void met_undated(coro::time_point now) { undated_at_ = now; }

  /// The cluster's time had not passed this one at the last reply; 0 before the first.
  [[nodiscard]] std::uint64_t latest_ms() const { return latest_ms_; }
  /// Likewise, at the first reply.
  [[nodiscard]] std::uint64_t started_ms() const { return started_ms_; }
  /// Whether the clocks agreed at the last reply.
  [[nodiscard]] bool is_known() const { return is_known_; }
  /// The archiver's member may know the time while the leader does not. Then the log still gets undated commands.
  [[nodiscard]] bool is_settled(coro::time_point now) const { return is_known_ && now > undated_at_ + settling_time_; }

 private:
  const coro::duration settling_time_;
  std::uint64_t started_ms_ = 0;
  std::uint64_t latest_ms_ = 0;
  bool is_known_ = false;
  coro::time_point undated_at_;
};

} // namespace quorumd::archive
