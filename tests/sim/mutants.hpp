#pragma once

#include "tests/mutants/planted.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// The deliberate bugs that sweeps must find.
[[nodiscard]] const std::vector<std::string_view>& mutant_names();
[[nodiscard]] std::optional<bug> find_mutant(std::string_view name);
/// Instead of features: other rules hide the bug in nearly all runs, so a unit test must find it (CMakeLists.txt).
inline constexpr std::string_view by_unit_test = "unit test";
/// The features that a run needs to meet the bug, as `--with` takes them.
[[nodiscard]] std::string_view features_of_mutant(std::string_view name);

} // namespace quorumd::sim
