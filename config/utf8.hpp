#pragma once

#include <cstddef>
#include <string_view>

namespace quorumd::config {

/// U+00A0. Web pages and word processors put it in the place of spaces.
inline constexpr std::string_view no_break_space = "\xc2\xa0";

/// The bytes of the UTF-8 character at the start of a text that is not empty; 0 if there is none. Refuses overlong
/// forms and surrogates.
[[nodiscard]] std::size_t character_bytes(std::string_view s);

} // namespace quorumd::config
