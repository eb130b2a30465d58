#pragma once

#include <algorithm>
#include <cstdint>

namespace quorumd {

/// How much the stores of all keyspaces may hold in a process with that much memory. The rest is for the program, its
/// queues and the allocator, which weigh less in a large process.
[[nodiscard]] constexpr std::uint64_t capacity_of(std::uint64_t memory_bytes) {
  constexpr std::uint64_t fixed_bytes = std::uint64_t{256} << 20;
  return std::max(memory_bytes / 3, std::max(memory_bytes / 4 * 3, fixed_bytes) - fixed_bytes);
}

} // namespace quorumd
