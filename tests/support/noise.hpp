#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <random>
#include <string>

namespace quorumd::testing {

/// A value that takes its full size in memory and in a snapshot. Use another seed for each put, because a store keeps
/// equal values once.
[[nodiscard]] inline std::string noise(std::size_t bytes, std::integral auto seed) {
  std::mt19937_64 random(static_cast<std::uint64_t>(seed));
  std::string made(bytes + 8, '\0');
  for (std::size_t at = 0; at < bytes; at += 8) {
    const std::uint64_t word = random();
    std::memcpy(&made[at], &word, sizeof word);
  }
  made.resize(bytes);
  return made;
}

} // namespace quorumd::testing
