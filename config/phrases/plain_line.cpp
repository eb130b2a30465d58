#include "config/phrases/plain_line.hpp"

#include "config/utf8.hpp"
#include "consensus/types/hex.hpp"

#include <cstdint>

namespace quorumd::phrases {
namespace {

/// `character` is one valid character of UTF-8, whose bytes sort like the code points.
bool is_interpreted(std::string_view character) {
  const auto within = [&](std::string_view first, std::string_view last) {
    return character >= first && character <= last;
  };
  return character < " " || within("\x7f", "\xc2\x9f") ||              // C0, DEL and C1
         character == "\xd8\x9c" || character == "\xe2\x80\x8b" ||     // U+061C, U+200B
         within("\xe2\x80\x8e", "\xe2\x80\x8f") ||                     // U+200E, U+200F
         character == "\xe2\x81\xa0" || character == "\xef\xbb\xbf" || // U+2060, U+FEFF
         within("\xe2\x80\xa8", "\xe2\x80\xae") ||                     // U+2028 to U+202E
         within("\xe2\x81\xa6", "\xe2\x81\xa9");                       // U+2066 to U+2069
}

} // namespace

std::string plain_line(std::string_view text, std::size_t bytes_max) {
  std::string out;
  while (!text.empty()) {
    if (out.size() >= bytes_max) return out + "…";
    const std::size_t valid = config::character_bytes(text);
    const std::string_view character = text.substr(0, valid == 0 ? 1 : valid);
    if (valid != 0 && !is_interpreted(character))
      out += character;
    else
      for (const char c : character) append_hex_escape(out, static_cast<std::uint8_t>(c));
    text.remove_prefix(character.size());
  }
  return out;
}

} // namespace quorumd::phrases
