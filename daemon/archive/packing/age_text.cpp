#include "daemon/archive/packing/age_text.hpp"

#include "consensus/types/base64.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::archive {

namespace {

constexpr std::size_t line_columns = 64;
constexpr std::string_view armor_begin = "-----BEGIN AGE ENCRYPTED FILE-----";
constexpr std::string_view armor_end = "-----END AGE ENCRYPTED FILE-----";
constexpr std::string_view white_space = " \t\r\n";

/// Removes the text up to the separator, or all of it.
std::string_view take_until(char separator, std::string_view& text) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

std::optional<age_stanza> take_stanza(std::string_view& lines) {
  std::string_view words = take_until('\n', lines);
  if (words.ends_with(' ') || take_until(' ', words) != "->" || words.empty()) return std::nullopt;
  age_stanza stanza{};
  while (!words.empty()) {
    const std::string_view word = take_until(' ', words);
    if (word.empty() || std::ranges::any_of(word, [](char c) { return c < '!' || c > '~'; })) return std::nullopt;
    stanza.arguments.emplace_back(word);
  }
  for (std::size_t columns = line_columns; columns == line_columns;) {
    if (lines.empty()) return std::nullopt;
    const std::string_view line = take_until('\n', lines);
    columns = line.size();
    const std::optional<std::string> bytes = from_canonical_base64(line, base64_form::unpadded);
    if (!bytes || columns > line_columns) return std::nullopt;
    stanza.body += *bytes;
  }
  return stanza;
}

failure damaged_armor() {
  return damaged("its armor of age is damaged or truncated");
}

} // namespace

std::optional<std::vector<age_stanza>> parse_stanzas(std::string_view lines) {
  std::vector<age_stanza> all;
  while (!lines.empty() || all.empty()) {
    std::optional<age_stanza> next = take_stanza(lines);
    if (!next) return std::nullopt;
    all.push_back(std::move(*next));
  }
  return all;
}

bool has_armor(std::string_view beginning) {
  beginning.remove_prefix(std::min(beginning.size(), beginning.find_first_not_of(white_space)));
  return beginning.starts_with(armor_begin);
}

result<> armor_decoder::add(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool is_outside = at_ == place::after || (at_ == place::before && line_.empty());
    if (is_outside && white_space.contains(c)) continue;
    if (at_ == place::after || line_.size() > line_columns + 1) return damaged_armor();
    if (c != '\n')
      line_ += c;
    else if (auto taken = take_line(out); !taken)
      return taken;
  }
  return sink_(out);
}

result<> armor_decoder::finish() {
  std::string none;
  if (at_ != place::after) (void)take_line(none); // the last line needs no line feed
  return at_ == place::after ? result<>() : damaged_armor();
}

result<> armor_decoder::take_line(std::string& out) {
  std::string line = std::exchange(line_, {});
  if (line.ends_with('\r')) line.pop_back();
  if (at_ == place::before) {
    at_ = place::within;
    return line == armor_begin ? result<>() : damaged_armor();
  }
  if (line == armor_end) {
    at_ = place::after;
    return {};
  }
  const std::optional<std::string> bytes = from_canonical_base64(line);
  if (at_ != place::within || !bytes || line.empty() || line.size() > line_columns) return damaged_armor();
  if (bytes->size() != line_columns / 4 * 3) at_ = place::after_short_line;
  out += *bytes;
  return {};
}

} // namespace quorumd::archive
