#include "daemon/cli/keys/csv_records.hpp"

#include <string_view>
#include <utility>

namespace quorumd::cli {

bool csv_records::is_separator(char c) {
  if (separator_ == '\0' && std::string_view(",;\t").contains(c)) separator_ = c;
  return c == separator_ && c != '\0';
}

bool csv_records::end_record() {
  if (at_ != place::after_quote && fields_.back().ends_with('\r')) fields_.back().pop_back();
  at_ = place::field_start;
  size_ = 0;
  return true;
}

bool csv_records::take(char c) {
  ++size_;
  std::string& field = fields_.back();
  if (at_ == place::quoted) {
    if (c == '"')
      at_ = place::after_quote;
    else
      field += c;
    return false;
  }
  if (c == '\n') return end_record();
  if (is_separator(c)) {
    fields_.emplace_back();
    at_ = place::field_start;
  } else if (c == '"' && at_ == place::field_start) {
    at_ = place::quoted;
  } else if (c == '"' && at_ == place::after_quote) { // a doubled quote
    field += c;
    at_ = place::quoted;
  } else if (at_ != place::after_quote || c != '\r') {
    field += c;
    at_ = place::plain;
  }
  return false;
}

bool csv_records::finish() {
  return size_ != 0 && !in_quotes() && end_record();
}

std::vector<std::string> csv_records::take_fields() {
  return std::exchange(fields_, std::vector<std::string>(1));
}

} // namespace quorumd::cli
