#pragma once

#include "daemon/node/raft/timing/margin_policy.hpp"
#include "tests/sim/timing/weather.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace quorumd::sim {

using node::micros;

/// The silences that two followers hear from their leader during some days, in the order of their ends: all long ones,
/// and the longest one of every other second.
struct silence_trace {
  struct silence {
    micros begin{};
    micros end{};
    micros own_delay{}; ///< the follower's own pause at the end
    std::uint8_t follower = 0;
  };
  std::vector<silence> silences;
};
inline constexpr std::chrono::hours trace_length{48};

/// Sends heartbeats through weather whose bad hours return each day.
[[nodiscard]] silence_trace record_trace(climate kind, std::uint64_t seed);

/// Sums over traces.
struct replay_figures {
  double days = 0;
  double false_elections = 0;
  double detection_ms_days = 0; ///< the larger patience of the two followers, integrated over time

  /// Milliseconds without service: a false election costs a quarter of a second, as it does with whole nodes under
  /// bursts, and the leader really falls silent once a day.
  [[nodiscard]] double unavailable_ms() const { return false_elections * 250 + detection_ms_days; }
  void add(const replay_figures& other);
};

/// The figures by the cell of the table that decided at the time.
using figures_by_cell = std::array<replay_figures, node::margin_table::cells>;
[[nodiscard]] replay_figures sum_of(const figures_by_cell& all);

/// Replays the trace through the real estimator. An election happens when both followers are impatient at once. The
/// next leader has another history, and the same weather.
[[nodiscard]] figures_by_cell replay(const silence_trace& t, const node::margin_policy& policy);
/// The same with a fixed timeout.
[[nodiscard]] replay_figures replay(const silence_trace& t, micros timeout);

} // namespace quorumd::sim
