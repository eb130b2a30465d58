#pragma once

#include "daemon/cli/framework/grammar/args.hpp"

#include <span>
#include <string>
#include <vector>

namespace quorumd::cli {

/// All subcommands, in the order of the help.
[[nodiscard]] std::span<const command_spec> all_commands();

/// `quorumd 0.2.0 (commit 0123456789ab)`
[[nodiscard]] std::string version_text();

/// Runs the program. `words` is the command line without the program's name. Returns the exit code.
[[nodiscard]] int run(std::span<const command_spec> commands, std::vector<std::string> words);

} // namespace quorumd::cli
