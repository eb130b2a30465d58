#pragma once

#include "daemon/cli/framework/args.hpp"

#include <string_view>

namespace quorumd::cli {

/// The error for a word that is not an action of the command, whose first argument lists them.
[[nodiscard]] error no_such_action(const command_spec& command, std::string_view word);

} // namespace quorumd::cli
