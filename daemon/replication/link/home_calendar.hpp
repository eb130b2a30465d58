#pragma once

#include "coro/boot_time.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quorumd::link {

/// The calendar of a home. This member's boot clock advances it between two readings.
class home_calendar {
 public:
  explicit home_calendar(const coro::clock& c)
      : clock_(c) {}

  [[nodiscard]] coro::boot_point now() const { return coro::boot_now(clock_); }
  /// The home has told that time. It counts from the question, so the calendar is never behind the home's.
  void set(std::uint64_t unix_ms, coro::boot_point asked) {
    told_ms_ = static_cast<std::int64_t>(std::min<std::uint64_t>(unix_ms, INT64_MAX / 4));
    asked_ = asked;
  }
  /// 0: unknown.
  [[nodiscard]] std::uint64_t unix_ms() const {
    if (told_ms_ == 0) return 0;
    return static_cast<std::uint64_t>(told_ms_ + std::chrono::ceil<std::chrono::milliseconds>(now() - asked_).count());
  }

 private:
  const coro::clock& clock_;
  std::int64_t told_ms_ = 0;
  coro::boot_point asked_;
};

} // namespace quorumd::link
