#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace quorumd::link {

/// How many bytes one call moves over a line, and how long the line may be silent meanwhile. Calls get so small that
/// checks fit between them. Only the time beyond a round trip counts, because a smaller call saves no other.
class pace {
 public:
  pace(std::size_t bytes_first, std::size_t bytes_max, coro::duration check_every)
      : most_(bytes_max)
      , check_every_(check_every)
      , bytes_(std::min(bytes_first, bytes_max)) {}

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] coro::duration round_trip() const { return round_trip_; }
  /// It doubles with each timeout, for a server that works long before it answers.
  [[nodiscard]] coro::duration limit() const { return (2 * check_every_ + 4 * round_trip_) * (1 << timeouts_); }

  /// A small call took that long.
  void answered(coro::duration took) {
    const bool is_best = round_trip_ == coro::duration::zero() || took < round_trip_;
    round_trip_ = is_best ? took : round_trip_ + (took - round_trip_) / 8;
  }
  void moved(std::size_t bytes, coro::duration took) {
    if (timeouts_ != 0 && took < limit() / 4) --timeouts_;
    if (bytes < bytes_ / 4) return; // it says nothing about a full call
    const coro::duration wanted = std::max(check_every_ * 2 / 5, 2 * round_trip_);
    const coro::duration needed = std::max(took - round_trip_, wanted / 4);
    resize(static_cast<std::size_t>(static_cast<double>(bytes) * (std::chrono::duration<double>(wanted) / needed)));
  }
  void timed_out() {
    resize(bytes_ / 4);
    timeouts_ = std::min(timeouts_ + 1, timeouts_max);
  }
  /// A smaller write may still fit the quota.
  void refused() { resize(bytes_ / 4); }

 private:
  static constexpr std::size_t bytes_least = 4096;
  static constexpr unsigned timeouts_max = 5;

  void resize(std::size_t to) { bytes_ = std::min(most_, std::max(bytes_least, to)); }

  const std::size_t most_;
  const coro::duration check_every_;
  std::size_t bytes_;
  coro::duration round_trip_{};
  unsigned timeouts_ = 0;
};

} // namespace quorumd::link
