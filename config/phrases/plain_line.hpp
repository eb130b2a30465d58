#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorumd::phrases {

/// The text as one line that a terminal or a log shows and does not interpret. Control characters, Unicode's line
/// separators, marks of direction and spaces without width, and bytes that are not UTF-8 become `\xNN`. Backslashes
/// stay, so text that is escaped already does not change. After `bytes_max` bytes of the result, `…` replaces the rest.
[[nodiscard]] std::string plain_line(std::string_view text, std::size_t bytes_max = std::string::npos);

} // namespace quorumd::phrases
