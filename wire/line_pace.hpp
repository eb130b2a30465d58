#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace quorumd::wire {

/// Measures how many bytes a line carries within a given time. So urgent data waits for little data that was written
/// before it. The measurement runs while the line is full, from one moment when it accepts bytes again to the next. The
/// first assumption is low, and grows while bytes pass without filling the line.
///
/// The class does no I/O: the writer reports each event.
class line_pace {
 public:
  static constexpr std::size_t least_bytes = 1024;
  static constexpr std::size_t first_bytes = std::size_t{8} * 1024;

  line_pace(coro::duration within, std::size_t bytes_max)
      : within_(within)
      , bytes_max_(bytes_max)
      , bytes_(std::min(first_bytes, bytes_max)) {}

  /// n bytes were written.
  void written(std::size_t n) {
    passed_ += n;
    if (passed_ < 4 * bytes_) return;
    set(2 * bytes_); // in less than the time, or without filling the line
    idle();
  }
  /// The line was full for a while and accepts bytes again.
  void room(coro::time_point now) {
    const coro::duration took = full_since_ ? now - *full_since_ : coro::duration::zero();
    if (full_since_ && took < within_) return; // too short to measure
    if (full_since_) {
      const auto carried = static_cast<std::size_t>(
          static_cast<double>(passed_) * (static_cast<double>(within_.count()) / static_cast<double>(took.count())));
      set(carried < bytes_
              ? carried
              : bytes_ + (carried - bytes_) / 2); // accept a lower rate at once, and a higher one gradually
    }
    full_since_ = now;
    passed_ = 0;
  }
  /// Nothing waits to be written.
  void idle() {
    full_since_.reset();
    passed_ = 0;
  }

  /// The bytes that the line carries within the time, from least_bytes up to the maximum.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  void set(std::size_t n) { bytes_ = std::min(std::max(n, least_bytes), bytes_max_); }

  coro::duration within_;
  std::size_t bytes_max_;
  std::size_t bytes_;
  std::size_t passed_ = 0; ///< since the line was full, or since there was data to write
  std::optional<coro::time_point> full_since_;
};

} // namespace quorumd::wire
