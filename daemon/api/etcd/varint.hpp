#pragma once

#include <cstdint>
#include <string_view>

namespace quorumd::api::etcd {

/// The size of the longest varint, which has 64 bits.
inline constexpr unsigned varint_bytes_max = 10;

/// Removes a protobuf varint from the front. Returns false and removes nothing if none ends within `bytes_max` bytes.
[[nodiscard]] inline bool take_varint(std::string_view& rest, unsigned bytes_max, std::uint64_t& n) {
  n = 0;
  for (unsigned i = 0; i < bytes_max && i < rest.size(); ++i) {
    const auto byte = static_cast<std::uint8_t>(rest[i]);
    n |= static_cast<std::uint64_t>(byte & 0x7f) << (7 * i);
    if ((byte & 0x80) != 0) continue;
    rest.remove_prefix(i + 1);
    return true;
  }
  return false;
}

} // namespace quorumd::api::etcd
