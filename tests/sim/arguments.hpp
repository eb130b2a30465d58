#pragma once

#include "tests/sim/run.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::sim {

/// The parsed command line.
struct arguments {
  enum class task : std::uint8_t { none, one, report, explain, shrink, seeds, minutes, mutants, list };

  task what = task::none;
  run_spec spec; ///< the run; for a sweep only its deliberate bug
  std::pair<std::uint64_t, std::uint64_t> seeds;
  std::chrono::duration<double> minutes{};
  std::optional<std::uint64_t> from;
  std::string with; ///< features, with commas between them
  std::uint64_t within = 400;
  unsigned jobs = 2;
  bool trace = false;
  bool twice = false;
  bool guided = false;
};

/// Parses the arguments. Returns an error that names the argument, or an empty text.
[[nodiscard]] std::string parse(int argc, const char* const* argv, arguments& a);

} // namespace quorumd::sim
