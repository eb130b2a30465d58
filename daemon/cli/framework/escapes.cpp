#include "daemon/cli/framework/escapes.hpp"

#include "config/utf8.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/telemetry/plain_line.hpp"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <numeric>

namespace quorumd::cli {
namespace {

std::uint8_t byte_at(std::string_view s, std::size_t i) {
  return static_cast<std::uint8_t>(s[i]);
}

error bad_escape(std::size_t at, const std::string& what) {
  return usage("column " + std::to_string(at + 1) + ": " + what);
}

} // namespace

bool is_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t n = config::character_bytes(bytes);
    if (n == 0) return false;
    bytes.remove_prefix(n);
  }
  return true;
}

void append_escaped(std::string& out, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::uint8_t c = byte_at(bytes, 0);
    std::size_t n = 1;
    if (c == '\t') {
      out += "\\t";
    } else if (c == '\n') {
      out += "\\n";
    } else if (c == '\\') {
      out += "\\\\";
    } else if (c < 0x20 || c == 0x7f || config::character_bytes(bytes) == 0) {
      append_hex_escape(out, c);
    } else if (c == 0xc2 && byte_at(bytes, 1) < 0xa0) { // C1: terminals obey these control characters too
      n = 2;
      append_hex_escape(out, c);
      append_hex_escape(out, byte_at(bytes, 1));
    } else {
      n = config::character_bytes(bytes);
      out.append(bytes.substr(0, n));
    }
    bytes.remove_prefix(n);
  }
}

std::string escaped_text(std::string_view bytes) {
  std::string out;
  append_escaped(out, bytes);
  return telemetry::plain_line(out);
}

result<void> append_unescaped(std::string& out, std::string_view text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\t') return bad_escape(i, "write a tab inside a field as \\t");
    if (text[i] != '\\') {
      out += text[i];
      continue;
    }
    const char kind = i + 1 < text.size() ? text[i + 1] : '\0';
    if (kind == 't') {
      out += '\t';
    } else if (kind == 'n') {
      out += '\n';
    } else if (kind == '\\') {
      out += '\\';
    } else if (kind == 'x') {
      const auto byte = byte_of_hex(text.substr(i + 2, 2));
      if (!byte) return bad_escape(i, "expected two hexadecimal digits after \\x");
      out += static_cast<char>(*byte);
      i += 2;
    } else {
      return bad_escape(i, "expected one of the escapes \\t \\n \\\\ \\xHH");
    }
    ++i;
  }
  return {};
}

void append_base64(std::string& out, std::string_view bytes) {
  out += absl::Base64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> decode_base64(std::string_view text) {
  // Abseil also accepts texts without padding, with dots instead, and with spaces.
  std::string out;
  if (text.size() % 4 != 0 || text.find_first_of(". \t\n\v\f\r") != std::string_view::npos) return std::nullopt;
  if (!absl::Base64Unescape({text.data(), text.size()}, &out)) return std::nullopt;
  return out;
}

std::string shown(std::string_view bytes) {
  constexpr std::size_t shown_max = 60;
  return "'" + escaped_text(bytes.substr(0, shown_max)) + (bytes.size() > shown_max ? "…'" : "'");
}

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("._-:/=@%+,[]").find(c) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "'";
  for (const char c : telemetry::plain_line(text)) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t at = digits.size(); at > 3; at -= 3) digits.insert(at - 3, 1, ',');
  return digits;
}

std::string counted(std::uint64_t number, std::string_view noun) {
  std::string out = grouped(number) + " ";
  out += noun;
  if (number != 1) out += 's';
  return out;
}

std::string listed(std::span<const std::string> names) {
  std::string out;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (i != 0) out += i + 1 == names.size() ? " and " : ", ";
    append_escaped(out, names[i]);
  }
  return out;
}

std::vector<std::size_t> columns_that_fit(std::span<const std::size_t> widths, std::size_t width,
                                          std::span<const std::size_t> first_to_go) {
  std::vector<std::size_t> shown_ones(widths.size());
  std::iota(shown_ones.begin(), shown_ones.end(), std::size_t{0});
  std::size_t taken = 0;
  for (const std::size_t w : widths) taken += w + 2;
  for (const std::size_t gone : first_to_go) {
    if (taken <= 2 || taken - 2 <= width) break;
    taken -= widths[gone] + 2;
    std::erase(shown_ones, gone);
  }
  return shown_ones;
}

std::string in_columns(std::span<const std::vector<std::string>> cells) {
  if (cells.empty()) return {};
  std::vector<std::vector<std::string>> lines(cells.begin(), cells.end());
  for (auto& line : lines)
    for (std::string& cell : line) cell = telemetry::plain_line(cell);
  std::vector<std::size_t> widths(lines.front().size());
  for (const auto& line : lines)
    for (std::size_t i = 0; i < std::min(widths.size(), line.size()); ++i)
      widths[i] = std::max(widths[i], line[i].size());
  std::string out;
  for (const auto& line : lines) {
    std::string text;
    for (std::size_t i = 0; i < line.size(); ++i) {
      if (i != 0) text += "  ";
      text += line[i];
      if (i < widths.size()) text.append(widths[i] - line[i].size(), ' ');
    }
    text.erase(text.find_last_not_of(' ') + 1);
    out += text + "\n";
  }
  return out;
}

std::string cropped(const std::string& line, std::size_t columns) {
  std::size_t seen = 0;
  std::size_t end = 0;
  while (end < line.size()) {
    const bool begins = (static_cast<unsigned char>(line[end]) & 0xc0) != 0x80;
    if (begins && seen++ == columns) break;
    ++end;
  }
  return line.substr(0, end);
}

} // namespace quorumd::cli
