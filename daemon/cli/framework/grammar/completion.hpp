#pragma once

#include "daemon/cli/framework/grammar/args.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

// Scripts for shells that complete subcommands, options and known values. Made from the table of commands.

[[nodiscard]] std::string bash_completion(std::span<const command_spec> commands);
[[nodiscard]] std::string zsh_completion(std::span<const command_spec> commands);
[[nodiscard]] std::string fish_completion(std::span<const command_spec> commands);

} // namespace quorumd::cli
