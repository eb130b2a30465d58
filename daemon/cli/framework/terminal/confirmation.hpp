#pragma once

#include "daemon/cli/framework/grammar/args.hpp"

#include <string_view>

/// The question before a command that a slip makes destructive. Only a person at a terminal gets it.
namespace quorumd::cli {

[[nodiscard]] option_spec yes_option();
/// Whether a person can answer, and has not given --yes.
[[nodiscard]] bool should_ask(const invocation& in);
/// Asks the question. After any answer but yes, it notes that nothing was changed, and returns true.
[[nodiscard]] bool declines(std::string_view question);

/// Whether this is a range that an empty variable leaves: it begins at the lowest key, or at a key of only slashes.
[[nodiscard]] bool is_unspecific_range(std::string_view key, std::string_view range_end);

} // namespace quorumd::cli
