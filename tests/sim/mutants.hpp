#pragma once

#include "consensus/types/planted.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// The deliberate bugs that sweeps must find.
[[nodiscard]] const std::vector<std::string_view>& mutant_names();
[[nodiscard]] std::optional<bug> find_mutant(std::string_view name);
/// A sweep finds the bug within this number of runs that have its features.
[[nodiscard]] std::uint64_t seeds_of_mutant(std::string_view name);
/// The features that a run needs to meet the bug, as `--with` takes them.
[[nodiscard]] std::string_view features_of_mutant(std::string_view name);

} // namespace quorumd::sim
