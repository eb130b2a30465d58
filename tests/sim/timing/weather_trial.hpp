#pragma once

#include "daemon/node/raft/timing/timing_options.hpp"
#include "tests/sim/timing/weather.hpp"

#include <cstdint>
#include <vector>

namespace quorumd::sim {

/// Three whole nodes and a steady writer under weather. No leader really fails, so every election is a false one.
struct weather_trial {
  climate kind = climate::calm;
  std::uint64_t seed = 1;
  coro::duration length{};
  node::timing_options timing{};
  coro::duration election_timeout = std::chrono::milliseconds(300); ///< with six heartbeats within it, or more
};

/// Sums over trials.
struct trial_figures {
  std::uint64_t trials = 0;
  std::uint64_t false_elections = 0; ///< without hand-overs
  coro::duration leaderless{};       ///< no leader serves that a majority follows
  coro::duration stalled{};          ///< see steady_writer::stalled
  /// The mean over the trial's time of the larger patience among the followers. A silent leader is noticed after it.
  coro::duration detection{};
  coro::duration last_detection{}; ///< the same at the trial's end

  void add(const trial_figures& other);
};

/// Runs the trials in processes of their own, several at a time. Throws std::runtime_error if one breaks a rule of the
/// simulator.
[[nodiscard]] trial_figures run_trials(const std::vector<weather_trial>& trials);

} // namespace quorumd::sim
