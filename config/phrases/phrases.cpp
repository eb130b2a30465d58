#include "config/phrases/phrases.hpp"

#include "config/phrases/plain_line.hpp"
#include "config/utf8.hpp"
#include "consensus/types/hex.hpp"

#include <algorithm>
#include <cctype>

namespace quorumd::phrases {
namespace {

std::uint8_t byte_at(std::string_view s, std::size_t i) {
  return static_cast<std::uint8_t>(s[i]);
}

} // namespace

void append_escaped(std::string& out, std::string_view bytes) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '\\'; };
  while (!bytes.empty()) {
    const std::uint8_t c = byte_at(bytes, 0);
    std::size_t n = 1;
    if (is_plain(bytes.front())) {
      n = static_cast<std::size_t>(std::ranges::find_if_not(bytes, is_plain) - bytes.begin());
      out.append(bytes.substr(0, n));
    } else if (c == '\t') {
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
  return plain_line(out);
}

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-:/=@%+,[]").contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "'";
  for (const char c : plain_line(text)) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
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

std::string time_since(std::uint64_t then_ms, std::uint64_t now_ms) {
  return duration_text(std::chrono::duration<double, std::milli>(now_ms - std::min(then_ms, now_ms)),
                       time_style::elapsed);
}

} // namespace quorumd::phrases
