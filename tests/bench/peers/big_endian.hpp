#pragma once
// All protocols in this folder send 32-bit numbers with the highest byte first.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::peers {

inline void append_u32(std::string& out, std::uint64_t number) {
  const char bytes[] = {static_cast<char>(number >> 24), static_cast<char>(number >> 16),
                        static_cast<char>(number >> 8), static_cast<char>(number)};
  out.append(bytes, sizeof bytes);
}

/// `bytes` must hold four bytes from `offset` on.
inline std::uint32_t u32_at(std::string_view bytes, std::size_t offset) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i) number = number << 8 | static_cast<unsigned char>(bytes[offset + i]);
  return number;
}

/// A frame is a length, followed by that many bytes.
inline void append_frame(std::string& out, std::string_view content) {
  append_u32(out, content.size());
  out += content;
}

/// Removes the first frame from `bytes` and returns its content. Returns nothing if the frame is incomplete.
inline std::optional<std::string_view> take_frame(std::string_view& bytes) {
  if (bytes.size() < 4 || bytes.size() - 4 < u32_at(bytes, 0)) return std::nullopt;
  const std::string_view content = bytes.substr(4, u32_at(bytes, 0));
  bytes.remove_prefix(4 + content.size());
  return content;
}

} // namespace quorumd::peers
