#pragma once

#include "daemon/node/raft/timing/margin_policy.hpp"
#include "daemon/protocol/timing_report.hpp"

#include <chrono>

namespace quorumd::node {

/// A leader speaks at least this often within the patience of each follower.
inline constexpr int heartbeats_in_patience = 6;

/// The choices of the operator.
struct timing_options {
  client::timing_mode mode = client::timing_mode::fixed;
  micros least = std::chrono::milliseconds(100); ///< bounds of the patience; they always include the configured value
  micros most = std::chrono::seconds(10);
  const margin_policy* policy = &constant_margin(); ///< outlives the node
  /// The unit of all periods: a sixtieth of it for a sample, and 1,440 of them for the memory. Tests shorten it.
  micros minute = std::chrono::minutes(1);
};

/// The configured timers of the core.
struct configured_timers {
  micros tick = std::chrono::milliseconds(10);
  micros heartbeat = std::chrono::milliseconds(50);
  micros election_timeout = std::chrono::milliseconds(300);
  micros lease{};
};

} // namespace quorumd::node
