#include "daemon/cli/framework/terminal/escapes.hpp"

#include "config/phrases/plain_line.hpp"
#include "config/utf8.hpp"
#include "consensus/types/number.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <numeric>

namespace quorumd::cli {
namespace {

error bad_escape(std::size_t at, const std::string& what) {
  return usage(std::format("column {}: {}", at + 1, what));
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
      const auto byte = parse_number<std::uint8_t>(text.substr(i + 2, 2), 16);
      if (!byte || i + 4 > text.size()) return bad_escape(i, "expected two hexadecimal digits after \\x");
      out += static_cast<char>(*byte);
      i += 2;
    } else {
      return bad_escape(i, "expected one of the escapes \\t \\n \\\\ \\xHH");
    }
    ++i;
  }
  return {};
}

std::string shown(std::string_view bytes) {
  constexpr std::size_t shown_max = 60;
  return "'" + escaped_text(bytes.substr(0, shown_max)) + (bytes.size() > shown_max ? "…'" : "'");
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
    for (std::string& cell : line) cell = phrases::plain_line(cell);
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
