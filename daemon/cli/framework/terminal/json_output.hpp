#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::cli {

/// Writes JSON into a string piece by piece, so that a large result needs no tree in memory. Inserts commas. The caller
/// must close all objects and arrays. Boost.JSON writes texts and numbers.
class json_writer {
 public:
  /// Writes into a string of its own.
  json_writer() = default;
  explicit json_writer(std::string& out)
      : out_(out) {}
  json_writer(const json_writer&) = delete;

  /// Moves the text out.
  [[nodiscard]] std::string take() { return std::move(out_); }
  /// The same, with a line end.
  [[nodiscard]] std::string line() { return take() + '\n'; }

  json_writer& begin_object();
  json_writer& end_object();
  json_writer& begin_array();
  json_writer& end_array();
  json_writer& key(std::string_view name);
  /// Replaces bytes that are not UTF-8 by U+FFFD.
  json_writer& text(std::string_view value);
  /// Exact, also above 2^53.
  json_writer& number(std::uint64_t value);
  /// Writes this number of decimals. Writes null for infinity, which JSON lacks.
  json_writer& number(double value, int decimals);
  json_writer& boolean(bool value);
  json_writer& null();

  // Each of these writes a member of the open object.
  json_writer& text(std::string_view name, std::string_view value) { return key(name).text(value); }
  json_writer& number(std::string_view name, std::uint64_t value) { return key(name).number(value); }
  json_writer& number(std::string_view name, double value, int decimals) { return key(name).number(value, decimals); }
  json_writer& boolean(std::string_view name, bool value) { return key(name).boolean(value); }
  json_writer& texts(std::string_view name, std::span<const std::string> values);
  /// Writes null for an empty text.
  json_writer& text_or_null(std::string_view name, std::string_view value) {
    return value.empty() ? key(name).null() : text(name, value);
  }
  json_writer& number_or_null(std::string_view name, bool known, std::uint64_t value) {
    return known ? number(name, value) : key(name).null();
  }
  /// Writes the member `name`, or `name_base64` if the bytes are not UTF-8.
  json_writer& bytes(std::string_view name, std::string_view value);

 private:
  void before_value();

  std::string own_;
  std::string& out_ = own_;
  bool comma_ = false;
  bool after_key_ = false;
};

/// A line of the format jsonl.
struct json_pair {
  std::string key;
  std::string value;
};

/// Parses an object with `key` (or `key_base64`) and `value` (or `value_base64`), in any order and without other
/// members. The error names the column, from 1.
[[nodiscard]] result<json_pair> parse_json_pair(std::string_view line);

} // namespace quorumd::cli
