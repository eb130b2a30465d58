#pragma once

#include <algorithm>
#include <cstddef>

namespace quorumd::profile {

/// Decides how much of the allocator's free memory goes back to the system. A process that uses its free memory keeps a
/// large reserve for the next burst. One whose free memory lies still keeps a small one.
class memory_reserve {
 public:
  static constexpr std::size_t busy_bytes = std::size_t{32} << 20;
  static constexpr std::size_t calm_bytes = std::size_t{1} << 20;
  /// Other threads wait for the heap while so much is released: a fraction of a millisecond.
  static constexpr std::size_t step_bytes = std::size_t{4} << 20;

  /// Takes a reading of the free bytes, and returns how many to release now.
  [[nodiscard]] std::size_t surplus(std::size_t free_bytes) {
    const bool moved = std::max(free_bytes, left_) - std::min(free_bytes, left_) > calm_bytes;
    calm_readings_ = moved ? 0 : calm_readings_ + 1;
    left_ = free_bytes;
    const std::size_t kept = calm_readings_ >= calm_readings_least ? calm_bytes : busy_bytes;
    return free_bytes > kept ? std::min(step_bytes, free_bytes - kept) : 0;
  }
  /// So many bytes are free after a release. The allocator may release more than it is asked for.
  void released(std::size_t free_bytes) { left_ = free_bytes; }

 private:
  static constexpr std::size_t calm_readings_least = 2;

  std::size_t left_ = 0;
  std::size_t calm_readings_ = 0;
};

} // namespace quorumd::profile
