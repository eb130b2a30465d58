#pragma once

#include "tests/mutants/planted.hpp"

#include <optional>
#include <string_view>

namespace quorumd::test {

/// The name in command lines of the simulator and the explorer, for example "commit-old-term"; "none" for bug::none.
[[nodiscard]] std::string_view name_of(bug b);
[[nodiscard]] std::optional<bug> bug_named(std::string_view name);

} // namespace quorumd::test
