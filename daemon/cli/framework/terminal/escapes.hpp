#pragma once

#include "config/phrases/phrases.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

using phrases::append_escaped;
using phrases::counted;
using phrases::duration_text;
using phrases::escaped_text;
using phrases::grouped;
using phrases::listed;
using phrases::shell_word;
using phrases::short_number;
using phrases::size_text;
using phrases::time_since;
using phrases::time_style;

/// Whether the bytes are well-formed UTF-8, without overlong forms and surrogates.
[[nodiscard]] bool is_utf8(std::string_view bytes);

/// Reverses append_escaped(). The error names the column, from 1.
[[nodiscard]] result<void> append_unescaped(std::string& out, std::string_view text);

/// The bytes for a message: in single quotes, escaped, and truncated after 60 bytes.
[[nodiscard]] std::string shown(std::string_view bytes);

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
