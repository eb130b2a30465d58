#pragma once

#include "consensus/types/planted.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// A simulation whose runs depend only on a seed.
struct seed_program {
  const char* title;
  /// Returns the run's first complaint; empty if it has none.
  std::string (*run)(std::uint64_t seed, bool print);
  std::span<const bug> bugs; ///< the planted bugs that its runs must find
};

/// Runs one seed, a range of seeds, or the planted bugs, as the arguments say. Returns the exit code.
[[nodiscard]] int run_seed_program(const seed_program& p, const std::vector<std::string_view>& words);

} // namespace quorumd::sim
