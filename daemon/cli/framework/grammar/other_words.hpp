#pragma once

#include <string>
#include <string_view>

namespace quorumd::cli {

/// The answer to a subcommand of etcdctl or of another store's tool: which command does the same here, or that none
/// does in this version. Empty for other words.
[[nodiscard]] std::string other_command(std::string_view word);

/// The same for an option without its dashes.
[[nodiscard]] std::string other_option(std::string_view name);

} // namespace quorumd::cli
