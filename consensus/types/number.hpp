#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string_view>

namespace quorumd {

/// Parses the whole text as a number that fits into the type. Refuses blanks, `+` and prefixes such as `0x`.
template <std::integral Number = std::uint64_t>
[[nodiscard]] std::optional<Number> parse_number(std::string_view text, int base = 10) {
  Number n = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), n, base);
  if (failed != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return n;
}

} // namespace quorumd
