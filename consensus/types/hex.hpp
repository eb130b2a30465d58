#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd {

/// The 16 hexadecimal digits that stand for numbers of clusters, nodes, incarnations and files.
[[nodiscard]] std::string hex64(std::uint64_t value);
/// A number without leading zeros, as etcd and HTTP write it.
[[nodiscard]] std::string short_hex(std::uint64_t value);
/// Appends `\xhh`.
void append_hex_escape(std::string& out, std::uint8_t byte);

/// Two lower-case digits for each byte.
[[nodiscard]] std::string hex_of_bytes(std::string_view bytes);
[[nodiscard]] std::string hex_of_bytes(std::span<const std::byte> bytes);

/// Returns false unless the text has exactly two digits, in either case, for each byte of `out`.
[[nodiscard]] bool decode_hex(std::string_view text, std::span<std::byte> out);
/// Reverses hex_of_bytes().
template <class Bytes = std::string>
[[nodiscard]] std::optional<Bytes> bytes_of_hex(std::string_view text) {
  Bytes out(text.size() / 2, typename Bytes::value_type());
  if (!decode_hex(text, std::as_writable_bytes(std::span(out)))) return std::nullopt;
  return out;
}

} // namespace quorumd
