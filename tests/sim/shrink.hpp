#pragma once

#include "tests/sim/run.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::sim {

struct shrink_options {
  run_spec from;
  unsigned jobs = 1;
  std::uint64_t runs_max = 1000; ///< maximum number of attempts
  bool quiet = false;            ///< prints no progress on standard error
};

/// The size of a run.
struct run_size {
  std::size_t faults = 0; ///< including changes of members
  std::uint64_t nodes = 0;
  std::uint64_t clients = 0;
  double seconds = 0; ///< virtual time
  std::uint64_t events = 0;
};

struct shrink_result {
  std::string complaint; ///< empty if the run does not fail; then nothing was tried
  run_spec smallest;
  std::string still; ///< the complaint of the smallest run
  run_size before;
  run_size after;
  std::uint64_t runs = 0;
  bool is_minimal = false; ///< false if the attempts ended before the search did
};

/// Searches for the smallest run with the same failure. It leaves out single faults (delta debugging), whole kinds of
/// faults, changes of members, flips, sessions, leases, watches, the client port, clients and nodes. It also shortens
/// the time with faults, and sets parts of the plan to their defaults. It ends when nothing more can be left out. Each
/// run has a process of its own.
[[nodiscard]] shrink_result shrink(const shrink_options& o);

/// A complaint without the numbers and operations that differ between runs.
[[nodiscard]] std::string kind_of_complaint(std::string_view complaint);

} // namespace quorumd::sim
