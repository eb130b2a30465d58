#pragma once

#include "coro/clock.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// A progress line on standard error that is redrawn in place during a long command. Silent unless standard error is a
/// terminal.
class progress_bar {
 public:
  /// `what` says what is counted, such as `imported`.
  progress_bar(std::string_view what, coro::time_point now);
  progress_bar(const progress_bar&) = delete;
  progress_bar& operator=(const progress_bar&) = delete;
  ~progress_bar() { clear(); }

  /// Redraws the line, at most ten times a second. `share` is the completed part, from 0 to 1, or negative if unknown.
  void update(double share, std::uint64_t count, coro::time_point now);

  /// Clears the line, so that other output can follow.
  void clear();

  /// The line for a terminal with this number of columns.
  [[nodiscard]] static std::string render(std::string_view what, double share, std::uint64_t count, double per_second,
                                          std::size_t columns);

 private:
  std::string what_;
  coro::time_point started_;
  coro::time_point drawn_{};
  bool terminal_;
  bool visible_ = false;
};

} // namespace quorumd::cli
