#pragma once

#include "config/phrases/units.hpp"
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::phrases {

/// Appends the bytes as a field of a line. Writes a tab as \t, a line feed as \n, a backslash as \\, and other control
/// characters and bytes that are not UTF-8 as \xHH.
void append_escaped(std::string& out, std::string_view bytes);

/// The same for people to read. It also escapes the characters that are invisible or change the direction of the text.
[[nodiscard]] std::string escaped_text(std::string_view bytes);

/// The text as one word of a command that is printed for pasting: in single quotes if a shell would interpret it.
[[nodiscard]] std::string shell_word(std::string_view text);

/// `1234567` as `1,234,567`.
[[nodiscard]] std::string grouped(std::uint64_t number);

/// `1 key`, `2 keys`.
[[nodiscard]] std::string counted(std::uint64_t number, std::string_view noun);

/// `n1, n2 and n3`, escaped.
[[nodiscard]] std::string listed(std::span<const std::string> names);

/// `1m5s`; 0 if the time is in the future.
[[nodiscard]] std::string time_since(std::uint64_t then_ms, std::uint64_t now_ms);
} // namespace quorumd::phrases
