#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::config {

/// Reads `50ms`, `2s`, `1m`, `1h` or `7d`. Also reads `5 s`, `5 sec`, `1.5s` and `1h30m`. Nothing if the text has
/// another form, is not a whole number of milliseconds, or is too large.
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);
/// Reads `512B`, `64KiB`, `64MiB`, `1GiB` or `1TiB`. Also reads `64 mib`, `1.5GiB`, and a number of bytes without a
/// unit. Returns bytes; nothing for `64MB`, which has two meanings.
[[nodiscard]] std::optional<std::uint64_t> parse_size(std::string_view text);
/// Reads `true`, `yes`, `on`, `false`, `no` or `off`, also with capitals.
[[nodiscard]] std::optional<bool> parse_switch(std::string_view text);

/// The right spelling of a text that the parser above has refused, for the end of a message. Empty if the text gives no
/// clue.
[[nodiscard]] std::string duration_hint(std::string_view text);
[[nodiscard]] std::string size_hint(std::string_view text);
[[nodiscard]] std::string count_hint(std::string_view text);

/// Writes text that the parsers above can read, in the largest unit that divides the value.
[[nodiscard]] std::string format_duration(std::chrono::milliseconds value);
[[nodiscard]] std::string format_size(std::uint64_t bytes);

/// Whether the text is a valid name of a node or cluster: 1 to 64 letters, digits, `.`, `_` and `-`, with a letter or
/// digit first.
[[nodiscard]] bool valid_name(std::string_view text);

/// The parts between the separators, without blanks around them and without empty ones.
[[nodiscard]] std::vector<std::string_view> parts_of(std::string_view text, char separator);

/// The text in backquotes, for messages. Writes invisible characters as \xHH, and shortens long texts.
[[nodiscard]] std::string in_quotes(std::string_view text);

/// The number of insertions, deletions, replacements and swaps of neighbours that turn one text into the other.
[[nodiscard]] std::size_t edit_distance(std::string_view a, std::string_view b);

} // namespace quorumd::config
