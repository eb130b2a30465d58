#pragma once

#include "daemon/protocol/fields.hpp"
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace quorumd::client {

enum class timing_mode : std::uint8_t {
  fixed = 0,    ///< the node uses the configured values, and measures nothing
  advise = 1,   ///< it measures, and uses the configured values
  measured = 2, ///< it measures, and uses the result
};

/// The reason for the last change of a node's patience.
enum class patience_reason : std::uint8_t {
  configured = 0,     ///< it began anew, with this leader
  late = 1,           ///< it rose, because the leader was heard late
  calm = 2,           ///< it fell
  false_election = 3, ///< it doubled, because a leader was replaced although it was well
  idle = 4,           ///< it covers six heartbeats of a leader that has no clients
  followers = 5,      ///< it rose on a leader, because a follower is patient or was heard late
};

/// The number of silences that reached a timeout.
struct alarm_count {
  std::chrono::microseconds timeout{};
  std::uint32_t alarms = 0;

  friend bool operator==(const alarm_count&, const alarm_count&) = default;
};

void fields(auto& f, is<alarm_count> auto& m) {
  f("timeoutUs", m.timeout);
  f("alarms", m.alarms);
}
inline constexpr std::size_t alarm_counts_max = 32;

/// A follower's measurements of the line from its leader, for the last day.
struct line_report {
  std::chrono::microseconds observed{};   ///< for how long it was measured
  std::chrono::microseconds largest{};    ///< the largest lateness of the last ten minutes
  std::chrono::microseconds percentile{}; ///< the 99.9th percentile of each second's largest lateness
  std::uint32_t advised_alarms = 0;       ///< silences that reached the advised patience of their moment
  /// Ascending. They include the configured timeout, and the least one without an alarm.
  std::vector<alarm_count> alarms{};

  friend bool operator==(const line_report&, const line_report&) = default;
};

/// A node's timeouts, and the reasons for them.
struct timing_report {
  timing_mode mode = timing_mode::fixed;
  patience_reason reason = patience_reason::configured;
  std::chrono::microseconds patience{};   ///< in force
  std::chrono::microseconds heartbeat{};  ///< the leader's interval; 0: unknown
  std::chrono::microseconds configured{}; ///< raft.election_timeout
  std::chrono::microseconds advised{};    ///< the patience that the measurements ask for
  std::uint64_t false_elections = 0;      ///< since the node's start
  line_report line{};

  friend bool operator==(const timing_report&, const timing_report&) = default;
};

struct in_milliseconds {
  static std::chrono::milliseconds to_wire(std::chrono::microseconds time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time);
  }
  static std::chrono::microseconds from_wire(std::chrono::milliseconds time) { return time; }
};

void fields(auto& f, is<timing_report> auto& m) {
  f("mode", m.mode, up_to{timing_mode::measured});
  f("reason", m.reason, up_to{patience_reason::followers});
  f("patienceUs", m.patience);
  f("heartbeatUs", m.heartbeat);
  f("configuredUs", m.configured);
  f("advisedUs", m.advised);
  f("falseElections", m.false_elections);
  f("observedMs", m.line.observed, in_milliseconds());
  f("largestUs", m.line.largest);
  f("percentileUs", m.line.percentile);
  f("advisedAlarms", m.line.advised_alarms);
  f("alarms", m.line.alarms, at_most(alarm_counts_max));
}

/// As in the configuration file.
[[nodiscard]] const char* name_of(timing_mode mode);
/// One word, for programs.
[[nodiscard]] const char* name_of(patience_reason reason);
} // namespace quorumd::client
