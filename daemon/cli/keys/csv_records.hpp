#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::cli {

/// Reads records as spreadsheets save them (RFC 4180), character by character. A field in quotes may contain
/// separators, line ends, and quotes that are doubled. Quotes elsewhere are ordinary characters. The separator is the
/// first comma, semicolon or tab after a field.
class csv_records {
 public:
  /// Takes the next character. True: it ended a record.
  [[nodiscard]] bool take(char c);
  /// Ends the input. True: a last record without a line end is complete.
  [[nodiscard]] bool finish();
  /// The record that was completed.
  [[nodiscard]] std::vector<std::string> take_fields();

  /// The bytes of the incomplete record.
  [[nodiscard]] std::size_t size() const { return size_; }
  /// The fields of the incomplete record.
  [[nodiscard]] std::size_t columns() const { return fields_.size(); }
  /// Whether the input ended inside quotes.
  [[nodiscard]] bool in_quotes() const { return at_ == place::quoted; }

 private:
  enum class place : std::uint8_t { field_start, plain, quoted, after_quote };

  [[nodiscard]] bool is_separator(char c);
  [[nodiscard]] bool end_record();

  place at_ = place::field_start;
  char separator_ = '\0'; ///< zero: not known yet
  std::vector<std::string> fields_{1};
  std::size_t size_ = 0;
};

} // namespace quorumd::cli
