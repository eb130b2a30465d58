#pragma once

#include "daemon/cli/framework/command_error.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// Whether the bytes are well-formed UTF-8, without overlong forms and surrogates.
[[nodiscard]] bool is_utf8(std::string_view bytes);

/// Appends the bytes as a field of a line. Writes a tab as \t, a line feed as \n, a backslash as \\, and other control
/// characters and bytes that are not UTF-8 as \xHH.
void append_escaped(std::string& out, std::string_view bytes);

/// The same for people to read. It also escapes the characters that are invisible or change the direction of the text.
[[nodiscard]] std::string escaped_text(std::string_view bytes);

/// Reverses append_escaped(). The error names the column, from 1.
[[nodiscard]] result<void> append_unescaped(std::string& out, std::string_view text);

/// Appends base64 with padding (RFC 4648).
void append_base64(std::string& out, std::string_view bytes);
/// Empty unless the text is base64 with padding.
[[nodiscard]] std::optional<std::string> decode_base64(std::string_view text);

/// The bytes for a message: in single quotes, escaped, and truncated after 60 bytes.
[[nodiscard]] std::string shown(std::string_view bytes);

/// The text as one word of a command that is printed for pasting: in single quotes if a shell would interpret it.
[[nodiscard]] std::string shell_word(std::string_view text);

/// `1234567` as `1,234,567`.
[[nodiscard]] std::string grouped(std::uint64_t number);

/// `1 key`, `2 keys`.
[[nodiscard]] std::string counted(std::uint64_t number, std::string_view noun);

/// `n1, n2 and n3`, escaped.
[[nodiscard]] std::string listed(std::span<const std::string> names);

/// The columns that fit into a table of this width, with two spaces between them. Drops columns in the order of
/// `first_to_go` until the others fit.
[[nodiscard]] std::vector<std::size_t> columns_that_fit(std::span<const std::size_t> widths, std::size_t width,
                                                        std::span<const std::size_t> first_to_go);

/// Aligns the cells of all lines in columns. The first line sets the number of columns. Further cells of other lines
/// are notes at the end of the line. Control characters in cells are escaped.
[[nodiscard]] std::string in_columns(std::span<const std::vector<std::string>> cells);

/// The first columns of the line, cut between two UTF-8 characters.
[[nodiscard]] std::string cropped(const std::string& line, std::size_t columns);

} // namespace quorumd::cli
