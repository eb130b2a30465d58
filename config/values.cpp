#include "config/values.hpp"

#include "config/utf8.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <format>
#include <limits>
#include <vector>

namespace quorumd::config {

namespace {

struct unit {
  std::string_view name;   ///< as format_duration() and format_size() write it
  std::string_view others; ///< further spellings in lower case, with spaces between and around
  std::uint64_t factor;
};

constexpr std::array duration_units{
    unit{"ms", " ms msec msecs millisecond milliseconds ", 1}, unit{"s", " sec secs second seconds ", 1'000},
    unit{"m", " min mins minute minutes ", 60'000}, unit{"h", " hr hrs hour hours ", 3'600'000}};
constexpr unit day{"d", " day days ", 86'400'000}; // read, never written
constexpr std::array size_units{unit{"B", " byte bytes ", 1}, unit{"KiB", " kib ", 1ull << 10},
                                unit{"MiB", " mib ", 1ull << 20}, unit{"GiB", " gib ", 1ull << 30},
                                unit{"TiB", " tib ", 1ull << 40}};
constexpr std::uint64_t value_max = std::numeric_limits<std::int64_t>::max();
constexpr std::string_view comma_reason = "write decimals with a point, and thousands without a comma";

constexpr bool is_digit(char c) {
  return c >= '0' && c <= '9';
}
constexpr bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

void skip_blanks(std::string_view& text) {
  while (text.starts_with(' ') || text.starts_with(no_break_space))
    text.remove_prefix(text.starts_with(' ') ? 1 : no_break_space.size());
}

/// A number and the word that follows it, as `1.5` and `GiB`.
struct quantity {
  std::string_view whole;
  std::string_view decimals;
  std::string_view word;
};

std::string_view take_digits(std::string_view& text) {
  const std::string_view out = text.substr(0, std::min(text.find_first_not_of("0123456789"), text.size()));
  text.remove_prefix(out.size());
  return out;
}

/// Takes the first quantity off the text; nothing if there is no number in front.
std::optional<quantity> take_quantity(std::string_view& text) {
  quantity q;
  q.whole = take_digits(text);
  if (q.whole.empty()) return std::nullopt;
  if (text.size() > 1 && text[0] == '.' && is_digit(text[1])) {
    text.remove_prefix(1);
    q.decimals = take_digits(text);
  }
  skip_blanks(text);
  std::size_t letters = 0;
  while (letters < text.size() && is_letter(text[letters])) ++letters;
  q.word = text.substr(0, letters);
  text.remove_prefix(letters);
  skip_blanks(text);
  return q;
}

/// One letter counts as it is written, since `M` is no minute; longer words count in any case.
bool is_named(const unit& u, std::string_view word) {
  if (u.name == word) return true;
  return word.size() > 1 && u.others.contains(" " + absl::AsciiStrToLower(std::string(word)) + " ");
}

template <std::size_t N>
const unit* find_unit(const std::array<unit, N>& units, std::string_view word) {
  const auto found = std::find_if(units.begin(), units.end(), [&](const unit& u) { return is_named(u, word); });
  return found == units.end() ? nullptr : &*found;
}

/// The quantity in the smallest unit; nothing if that is no whole number, or too large.
std::optional<std::uint64_t> in_smallest(const quantity& q, std::uint64_t factor) {
  constexpr std::size_t decimals_max = 6; // 10^6 times the largest factor fits into 64 bits
  const auto whole = parse_number(q.whole);
  if (!whole || *whole > value_max / factor || q.decimals.size() > decimals_max) return std::nullopt;
  std::uint64_t scale = 1;
  for (std::size_t i = 0; i < q.decimals.size(); ++i) scale *= 10;
  const std::uint64_t part = parse_number(q.decimals).value_or(0) * factor;
  const std::uint64_t value = *whole * factor;
  if (part % scale != 0 || value > value_max - part / scale) return std::nullopt;
  return value + part / scale;
}

template <std::size_t N>
std::string format_with_unit(std::uint64_t value, const std::array<unit, N>& units) {
  const unit* best = &units.front();
  for (const unit& u : units)
    if (value != 0 && value % u.factor == 0) best = &u;
  return std::to_string(value / best->factor).append(best->name);
}

} // namespace

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  std::uint64_t sum = 0;
  do {
    const auto q = take_quantity(text);
    if (!q) return std::nullopt;
    const unit* u = is_named(day, q->word) ? &day : find_unit(duration_units, q->word);
    const auto value = u == nullptr ? std::nullopt : in_smallest(*q, u->factor);
    if (!value || *value > value_max - sum) return std::nullopt;
    sum += *value;
  } while (!text.empty());
  return std::chrono::milliseconds(sum);
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const auto q = take_quantity(text);
  if (!q || !text.empty()) return std::nullopt;
  if (q->word.empty() && q->decimals.empty()) return in_smallest(*q, 1);
  const unit* u = find_unit(size_units, q->word);
  return u == nullptr ? std::nullopt : in_smallest(*q, u->factor);
}

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = absl::AsciiStrToLower(std::string(text));
  if (word == "true" || word == "yes" || word == "on") return true;
  if (word == "false" || word == "no" || word == "off") return false;
  return std::nullopt;
}

std::string duration_hint(std::string_view text) {
  while (const auto q = take_quantity(text)) {
    if (text.starts_with(',')) return std::string(comma_reason);
    if (q->word.empty()) return text.empty() ? "the unit (ms, s, m, h or d) is missing" : "";
    if (!is_named(day, q->word) && find_unit(duration_units, q->word) == nullptr)
      return std::format("{} is not a unit; use ms, s, m, h or d", in_quotes(q->word));
    if (!q->decimals.empty() && text.empty()) return "that is not a whole number of milliseconds";
  }
  return {};
}

std::string size_hint(std::string_view text) {
  const auto q = take_quantity(text);
  if (!q) return {};
  if (text.starts_with(',')) return std::string(comma_reason);
  const std::string word = absl::AsciiStrToLower(std::string(q->word));
  for (const unit& u : size_units) {
    const std::string letter = absl::AsciiStrToLower(std::string(u.name.substr(0, 1)));
    if (u.factor == 1 || (word != letter && word != letter + "b")) continue;
    // 64MB is 64,000,000 bytes to some programs and 67,108,864 to others.
    const std::string number = std::string(q->whole) + (q->decimals.empty() ? "" : "." + std::string(q->decimals));
    return std::format("{} has two meanings; write {}{}, or the number of bytes", in_quotes(q->word), number, u.name);
  }
  if (!q->word.empty() && find_unit(size_units, q->word) == nullptr)
    return std::format("{} is not a unit; use B, KiB, MiB, GiB or TiB", in_quotes(q->word));
  return q->decimals.empty() ? "" : "that is not a whole number of bytes";
}

std::string count_hint(std::string_view text) {
  std::string digits;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (is_digit(text[i]))
      digits += text[i];
    else if (!std::string_view(",.'_ ").contains(text[i]) || digits.empty() || (text.size() - i) % 4 != 0)
      return {};
  }
  return digits.size() == text.size() ? "" : std::format("write it without separators, as {}", digits);
}

std::string format_duration(std::chrono::milliseconds value) {
  return format_with_unit(static_cast<std::uint64_t>(value.count()), duration_units);
}

std::string format_size(std::uint64_t bytes) {
  return format_with_unit(bytes, size_units);
}

bool valid_name(std::string_view text) {
  if (text.empty() || text.size() > 64) return false;
  if (!is_letter(text.front()) && !is_digit(text.front())) return false;
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return is_letter(c) || is_digit(c) || c == '.' || c == '_' || c == '-'; });
}

std::vector<std::string_view> parts_of(std::string_view text, char separator) {
  std::vector<std::string_view> all;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    const std::size_t first = part.find_first_not_of(" \n");
    if (first != std::string_view::npos) all.push_back(part.substr(first, part.find_last_not_of(" \n") + 1 - first));
  }
  return all;
}

std::string in_quotes(std::string_view text) {
  constexpr std::size_t shown_max = 80;
  std::string out = "`";
  for (const char c : text.substr(0, shown_max)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f)
      append_hex_escape(out, byte);
    else
      out.push_back(c);
  }
  return out.append(text.size() > shown_max ? "`..." : "`");
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  // Row i holds the distances from a's first i characters to every prefix of b.
  std::vector<std::size_t> before_last(b.size() + 1), last(b.size() + 1), row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::swap(before_last, last);
    std::swap(last, row);
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const bool same = a[i - 1] == b[j - 1];
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (same ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        row[j] = std::min(row[j], before_last[j - 2] + 1);
    }
  }
  return row[b.size()];
}

} // namespace quorumd::config
