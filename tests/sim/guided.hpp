#pragma once

#include "tests/sim/run.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

struct guided_options {
  std::uint64_t first = 1; ///< the first fresh seed
  std::uint64_t runs_max = UINT64_MAX;
  std::optional<std::chrono::duration<double>> at_most; ///< no run is drawn after this time
  unsigned jobs = 1;
  std::string_view mutant; ///< the deliberate bug, or empty
  bool quiet = false;      ///< prints nothing
  bool stop_at_first = false;
};

struct guided_failure {
  run_spec what;
  std::string why;
  std::uint64_t run = 0;   ///< number of the run
  std::uint64_t times = 1; ///< runs that failed in the same way
};

struct guided_result {
  std::vector<guided_failure> failures; ///< one of each kind
  std::vector<std::uint64_t> hashes;    ///< hashes of all traces, in order
  counters counts;
  std::uint64_t runs = 0;
  std::uint64_t fresh = 0; ///< runs with a fresh seed
  std::uint64_t kept = 0;
  std::uint64_t kept_fresh = 0;
  /// The total of all levels after 1, 2, 4, … runs, and at the end.
  std::map<std::uint64_t, std::uint64_t> reached;
  std::uint64_t steps = 0;
  double seconds = 0;
};

/// Runs fresh seeds, keeps runs that reached something new, and runs variations of them in between. The result depends
/// only on the first seed, not on the number of parallel processes.
///
/// A variation has one run's plan with other random numbers, mixes two plans, or follows a run until shortly before its
/// new behaviour and then continues differently. Only the first of similar failures is printed.
[[nodiscard]] guided_result sweep_guided(const guided_options& o);

} // namespace quorumd::sim
