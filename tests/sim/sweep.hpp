#pragma once

#include "tests/sim/children.hpp"
#include "tests/sim/run.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

struct sweep_options {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
  std::optional<std::chrono::duration<double>> at_most; ///< no run begins after this time
  unsigned jobs = 1;
  std::string_view mutant; ///< the deliberate bug, or empty
  bool quiet = false;      ///< prints nothing
  bool stop_at_first = false;
  bool twice = false;      ///< runs every seed a second time
  std::string_view with{}; ///< it skips the seeds that lack one of these features
  std::uint64_t runs_max = UINT64_MAX;
};

struct sweep_failure {
  std::uint64_t seed = 0;
  std::string why;
};

struct sweep_result {
  std::vector<sweep_failure> failures; ///< sorted by seed
  counters counts;
  pair_table pairs;
  std::uint64_t runs = 0;
  std::uint64_t steps = 0;
  double seconds = 0;
};

/// Runs each seed in a process of its own, several at a time. The first seed and every hundredth one run again in a
/// newly executed process, and must give the same hash. Reports the progress on standard error once a minute.
[[nodiscard]] sweep_result sweep(const sweep_options& o);

/// For child processes: runs it and writes the result, without the history, to the file descriptor.
void write_report(const run_spec& s, int fd, std::vector<fault> earlier = {});
/// Likewise for the newly executed process of a sweep. The run fails if that process lacks the other allocator.
void write_second_report(const run_spec& s, int fd);
/// Writes the result of a finished run.
void write_report(const run_result& r, int fd);
/// Reads the result that write_report() wrote. If the process ended otherwise, that is a complaint.
[[nodiscard]] run_result read_report(const ended_child& c);

} // namespace quorumd::sim
