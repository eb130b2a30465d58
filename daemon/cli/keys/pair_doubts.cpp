#include "daemon/cli/keys/pair_doubts.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <array>
#include <format>

namespace quorumd::cli {
namespace {

/// Whether a spreadsheet put the field into quotes: it does so if the text has quotes, and doubles those.
bool is_quoted(std::string_view field) {
  if (field.size() < 4 || !field.starts_with('"') || !field.ends_with('"')) return false;
  field = field.substr(1, field.size() - 2);
  bool any = false;
  for (std::size_t i = field.find('"'); i != std::string_view::npos; i = field.find('"', i + 2)) {
    if (i + 1 == field.size() || field[i + 1] != '"') return false;
    any = true;
  }
  return any;
}

/// Some programs put every text into quotes. That shows at the key, because a value in quotes may be JSON.
bool is_in_quotes(std::string_view key) {
  return key.size() >= 2 && key.starts_with('"') && key.ends_with('"');
}

bool is_words(std::string_view field) {
  constexpr std::size_t title_bytes_max = 40;
  const auto fits = [](unsigned char c) { return absl::ascii_isalpha(c) || c == ' ' || c == '_' || c >= 0x80; };
  return !field.empty() && field.size() <= title_bytes_max && std::ranges::all_of(field, fits);
}

bool has_usual_title(std::string_view field) {
  static constexpr std::array words{"key",    "name",     "id",       "path",  "setting", "parameter",
                                    "option", "property", "variable", "value", "data",    "content"};
  const std::string text = absl::AsciiStrToLower(std::string(field));
  return std::ranges::any_of(words, [&](const std::string& w) {
    return text == w || text == w + "s" || text.ends_with(" " + w) || text.ends_with("_" + w);
  });
}

std::string lines_text(std::uint64_t first, std::uint64_t count) {
  return count == 1 ? std::format("line {}", first) : std::format("{}, the first is {}", counted(count, "line"), first);
}

} // namespace

bool has_lone_cr(std::string_view text) {
  for (std::size_t at = text.find('\r'); at != std::string_view::npos; at = text.find('\r', at + 1))
    if (text.substr(at + 1, 1) != "\n") return true;
  return false;
}

void pair_doubts::look(std::uint64_t number, std::string_view line) {
  const std::size_t tab = line.find('\t');
  if (tab == std::string_view::npos) return;
  std::string_view value = line.substr(tab + 1);
  if (value.ends_with('\t')) last_tabs_.add(number);
  value = value.substr(0, value.find('\t'));
  look_at_pair(number, line.substr(0, tab), value);
  if (is_in_quotes(line.substr(0, tab)) || is_quoted(value)) quoted_.add(number);
  if (!is_utf8(line)) other_encoding_.add(number);
}

void pair_doubts::look_at_pair(std::uint64_t number, std::string_view key, std::string_view value) {
  pairs_.add(number);
  if (has_lone_cr(key) || has_lone_cr(value)) lone_crs_.add(number); // the detection of line ends may have guessed
  // A table's name stands alone in its row.
  const bool may_be_name = value.empty() && !key.empty() && absl::ascii_isupper(static_cast<unsigned char>(key[0]));
  if (pairs_.count == 1 && is_words(key) && (is_words(value) || may_be_name)) {
    first_key_ = key;
    has_usual_titles_ = has_usual_title(key) && has_usual_title(value);
  } else if (pairs_.count > 1 && !first_key_.empty()) {
    others_are_paths_ &= key.find_first_of("/.:") != std::string_view::npos;
    others_are_numbers_ &= !value.empty() && value.find_first_not_of("0123456789.,-") == std::string_view::npos;
  }
}

/// A title has the usual words, or is unlike the lines below it.
bool pair_doubts::has_title() const {
  return !first_key_.empty() && pairs_.count > 1 && (has_usual_titles_ || others_are_paths_ || others_are_numbers_);
}

std::vector<std::string> pair_doubts::notes() const {
  std::vector<std::string> out;
  if (has_other_name_)
    out.emplace_back(
        "the first line has a tab, so the file was read as key<TAB>value. --format chooses another format");
  if (has_title())
    out.push_back(std::format("line {} looks like a title, and was stored as the key {}. If it is one, delete that "
                              "key. --title leaves the first line out",
                              pairs_.first, shown(first_key_)));
  if (empty_title_.count != 0)
    out.push_back(std::format(
        "the empty cells of line {} were taken as the title. If the title stands below them, remove that line",
        empty_title_.first));
  if (above_titles_.count != 0)
    out.push_back(std::format("the rows above the titles 'key' and 'value' were left out ({})",
                              lines_text(above_titles_.first, above_titles_.count)));
  if (trimmed_.count != 0)
    out.push_back(std::format(
        "spaces around keys and values were removed ({}). To store them, put the field in quotes, or add --spaces keep",
        lines_text(trimmed_.first, trimmed_.count)));
  if (kept_spaces_.count != 0)
    out.push_back(std::format("spaces around keys and values were stored ({}). --spaces trim removes them",
                              lines_text(kept_spaces_.first, kept_spaces_.count)));
  if (last_tabs_.count != 0)
    out.push_back(std::format("tabs after the value were left out ({}). Write a tab that belongs to the value as \\t",
                              lines_text(last_tabs_.first, last_tabs_.count)));
  if (lone_crs_.count != 0)
    out.push_back(std::format("a CR was stored as part of a key or value ({}). If it ends a line, delete those keys, "
                              "and save the file with LF as its line end",
                              lines_text(lone_crs_.first, lone_crs_.count)));
  if (quoted_.count != 0)
    out.push_back(
        std::format("a spreadsheet seems to have added quotes ({}). They were stored too. --format csv removes them",
                    lines_text(quoted_.first, quoted_.count)));
  if (other_encoding_.count != 0)
    out.push_back(std::format(
        "the file is not UTF-8 ({}). Its bytes were stored unchanged. Save it as UTF-8 to keep special characters",
        lines_text(other_encoding_.first, other_encoding_.count)));
  return out;
}

} // namespace quorumd::cli
