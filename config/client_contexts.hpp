#pragma once

#include "config/config.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <string_view>

namespace quorumd::config {

/// The command line's own file, client.yaml. It gives names to clusters and the ways to reach them.
struct client_contexts {
  /// Values by the name of their option on the command line. A flag that is set has an empty value.
  using options = std::map<std::string, std::string>;
  std::map<std::string, options> named;
  std::string by_default; ///< one of them; empty: none
};

/// Relative paths in the text begin at the folder of `file`, and those with `~/` at `home`.
[[nodiscard]] result<client_contexts> parse_contexts(std::string_view text, const std::filesystem::path& file,
                                                     const std::filesystem::path& home);

} // namespace quorumd::config
