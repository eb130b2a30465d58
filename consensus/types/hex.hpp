#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd {

/// The 16 hexadecimal digits that stand for numbers of clusters, nodes, incarnations and files.
[[nodiscard]] inline std::string hex64(std::uint64_t value) {
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(value));
  return text;
}

/// A number without leading zeros, as etcd and HTTP write it.
[[nodiscard]] inline std::string short_hex(std::uint64_t value) {
  std::array<char, 16> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value, 16).ptr};
}

inline constexpr std::string_view lower_hex_digits = "0123456789abcdef";
inline constexpr std::string_view upper_hex_digits = "0123456789ABCDEF";

/// Appends the two digits of a byte.
inline void append_hex(std::string& out, std::uint8_t byte, std::string_view digits = lower_hex_digits) {
  out += digits[byte >> 4];
  out += digits[byte & 15];
}

/// Appends `\xhh`.
inline void append_hex_escape(std::string& out, std::uint8_t byte) {
  out += "\\x";
  append_hex(out, byte);
}

/// Appends `%HH`, with the upper-case digits that URLs and gRPC prefer.
inline void append_percent_escape(std::string& out, std::uint8_t byte) {
  out += '%';
  append_hex(out, byte, upper_hex_digits);
}

/// Two lower-case digits for each element of a range of `char` or `std::byte`.
template <class Bytes>
[[nodiscard]] std::string hex_of_bytes(const Bytes& bytes) {
  std::string out;
  for (const auto byte : bytes) append_hex(out, static_cast<std::uint8_t>(byte));
  return out;
}

/// Parses exactly two digits, in either case.
[[nodiscard]] inline std::optional<std::uint8_t> byte_of_hex(std::string_view text) {
  std::uint8_t byte = 0;
  if (text.size() != 2 || std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
    return std::nullopt;
  return byte;
}

/// Reverses hex_of_bytes(). Returns nothing unless the text consists of pairs of digits.
template <class Bytes = std::string>
[[nodiscard]] std::optional<Bytes> bytes_of_hex(std::string_view text) {
  Bytes out;
  for (std::size_t at = 0; at < text.size(); at += 2) {
    const auto byte = byte_of_hex(text.substr(at, 2));
    if (!byte) return std::nullopt;
    out.push_back(static_cast<typename Bytes::value_type>(*byte));
  }
  return out;
}

} // namespace quorumd
