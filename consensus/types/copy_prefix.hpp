#pragma once

#include <cstddef>
#include <string_view>

/// The rules for the prefixes that a link copies. The configuration and the store both check them.
namespace quorumd {

/// Links keep their own keys under this prefix.
inline constexpr std::string_view link_keys = "quorumd-link/";
inline constexpr std::size_t copy_prefix_bytes_max = 128;

/// Whether a key can begin with both.
[[nodiscard]] constexpr bool overlap(std::string_view one, std::string_view other) {
  return one.starts_with(other) || other.starts_with(one);
}
/// Whether the keys with this prefix can be a copy.
[[nodiscard]] constexpr bool can_be_copied(std::string_view prefix) {
  return !overlap(prefix, link_keys) && prefix.size() <= copy_prefix_bytes_max;
}

} // namespace quorumd
