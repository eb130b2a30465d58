#pragma once

#include "coro/text_file.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/cli/keys/csv_records.hpp"
#include "daemon/cli/keys/json_dump.hpp"
#include "daemon/cli/keys/pair_doubts.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::cli {

enum class pair_format : std::uint8_t {
  lines, ///< key<TAB>value, escaped
  jsonl, ///< a JSON object in each line
  csv,   ///< two columns of a spreadsheet, only for import
  json,  ///< see json_dump, only for import
};

struct key_value {
  std::string key;
  std::string value;
};

/// Appends a line as export writes it, with its line end.
void append_pair(std::string& out, pair_format format, std::string_view key, std::string_view value);
/// Reads such a line, without its line end. The error says what is wrong with it.
[[nodiscard]] result<key_value> parse_pair(pair_format format, std::string_view line);

struct pair_options {
  pair_format format = pair_format::lines;
  /// Replaces `lines` if the first line has no tab. So a file from export is read as before, whatever its name.
  pair_format without_tab = pair_format::lines;
  bool has_title = false; ///< the first line or row is no pair
  csv_spaces spaces = csv_spaces::detect;
};
/// The format that a file's extension names; `lines` if it names none.
[[nodiscard]] pair_format format_of_name(std::string_view path);

/// Cuts import's input into pairs. The input comes in pieces of any size. Takes files as people save them: in UTF-8 or
/// UTF-16, with a byte order mark, with lines that end in CR LF or CR, and with blank lines and empty columns.
class pair_lines {
 public:
  /// Maximum size of a line. Every key and value that a request can carry fits into it.
  static constexpr std::size_t line_bytes_max = std::size_t{16} * 1024 * 1024;

  explicit pair_lines(pair_options o)
      : format_(o.format)
      , without_tab_(o.without_tab)
      , notes_spaces_(o.spaces == csv_spaces::detect)
      , title_comes_(o.has_title)
      , records_(o.spaces)
      , record_ends_(std::in_place, o.spaces, o.has_title, line_bytes_max) {}
  explicit pair_lines(pair_format f)
      : pair_lines(pair_options{.format = f}) {}

  void feed(std::string_view piece);
  /// Ends the input. The last line needs no line end.
  void finish();
  /// The next pair, or nothing until more input is fed. The error names the line by its number.
  [[nodiscard]] result<std::optional<key_value>> next();

  /// The part of the input that was returned so far, in bytes of the file.
  [[nodiscard]] std::uint64_t taken_bytes() const { return taken_bytes_ * (text_.is_utf16() ? 2 : 1); }
  /// Tells the user of input that may not be stored as intended.
  [[nodiscard]] std::vector<std::string> notes() const {
    return format_ == pair_format::json ? dump_.notes() : doubts_.notes();
  }

 private:
  [[nodiscard]] result<std::optional<key_value>> next_in_buffer();
  /// Where the current line ends; npos if its end has not come yet.
  [[nodiscard]] std::size_t find_line_end();
  /// Whether a CR alone ends a line; nothing if more input is needed.
  [[nodiscard]] std::optional<bool> detect_cr_line_ends() const;
  /// Empty if there is no complete line yet.
  [[nodiscard]] result<std::optional<std::string_view>> next_line();

  /// The same for the record of a spreadsheet.
  [[nodiscard]] result<std::optional<std::vector<std::string>>> next_record();
  [[nodiscard]] result<std::optional<key_value>> next_row();
  [[nodiscard]] result<std::optional<key_value>> pair_of(std::uint64_t line, std::vector<std::string> row);
  [[nodiscard]] result<std::optional<key_value>> next_entry();
  /// Whether the file is a JSON document, if this is its first line.
  [[nodiscard]] bool begins_dump(std::string_view line) const;

  pair_format format_;
  const pair_format without_tab_;
  const bool notes_spaces_;
  bool title_comes_;
  coro::text_decoder text_;
  csv_records records_;
  std::optional<csv_line_ends> record_ends_; ///< until it has decided
  json_dump dump_;
  pair_doubts doubts_;
  std::string buffer_;
  std::size_t begin_ = 0;
  std::size_t searched_ = 0;          ///< no line end before this
  std::uint64_t line_number_ = 0;     ///< the line that was returned last
  std::uint64_t line_ends_ = 0;       ///< before the records of a spreadsheet, or before a JSON document
  std::optional<bool> cr_ends_lines_; ///< the text up to the first LF decides
  bool after_cr_ = false;             ///< the line that was returned last ended with CR
  /// Rows of a table that were read and not returned: the first ones may turn out to stand above its titles.
  std::deque<std::pair<std::uint64_t, std::vector<std::string>>> rows_;
  bool table_begun_ = false; ///< or, without a table: the first line was read
  bool value_first_ = false;
  bool separator_named_ = false;
  std::uint64_t taken_bytes_ = 0;
  bool finished_ = false;
};

} // namespace quorumd::cli
