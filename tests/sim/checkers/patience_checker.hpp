#pragma once

#include "config/phrases/units.hpp"
#include "consensus/raft/ready.hpp"
#include "coro/clock.hpp"
#include "daemon/protocol/timing_report.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>
#include <string>

namespace quorumd::sim {

/// Checks the measured patience of one process: it keeps its bounds, leaves room for six heartbeats, and falls by a
/// tenth a minute at most while the leader stays.
class patience_checker {
 public:
  struct rules {
    coro::duration least;
    coro::duration most;
    coro::duration minute;
    coro::duration tick;
  };

  /// Returns what is wrong, or an empty text.
  [[nodiscard]] std::string look(const rules& r, const client::timing_report& t, const raft::soft_state& soft,
                                 coro::time_point now) {
    const std::string has = "has a patience of " + phrases::duration_text(t.patience, phrases::time_style::timeout);
    if (t.patience < r.least || t.patience > r.most) return has + ", beyond its bounds";
    if (soft.role == raft::role::follower && t.patience < 6 * t.heartbeat)
      return has + ", less than six of its leader's heartbeats";
    if (!peak_ || peak_->soft != soft || !soft.leader || t.advised >= peak_->patience) {
      peak_ = {soft, t.advised, now};
      return {};
    }
    // The first step may come at once, and a clock that stood still may bring a second one.
    const auto steps = static_cast<double>(2 + (now - peak_->at) / r.minute);
    if (t.advised + r.tick >= peak_->patience * std::pow(0.9, steps)) return {};
    return "lowered its patience from " + phrases::duration_text(peak_->patience, phrases::time_style::timeout) +
           " to " + phrases::duration_text(t.advised, phrases::time_style::timeout) + ", by more than a tenth a minute";
  }

 private:
  struct peak {
    raft::soft_state soft;
    std::chrono::microseconds patience;
    coro::time_point at;
  };
  std::optional<peak> peak_;
};

} // namespace quorumd::sim
