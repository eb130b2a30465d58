#pragma once

#include "coro/clock.hpp"

#include <string>

namespace quorumd::archive {

/// The calendar time as the store sees it. S3 refuses a signature whose time is 15 minutes from its own.
class store_clock {
 public:
  explicit store_clock(const coro::clock& local)
      : local_(local) {}

  [[nodiscard]] std::uint64_t unix_ms() const;
  /// Takes the header `Date` of a refusal. If it is more than a minute from the time of the request's signature, the
  /// clock follows it from now on, and the result is true.
  [[nodiscard]] bool correct(const std::string& date, std::uint64_t signed_ms);

 private:
  const coro::clock& local_;
  std::int64_t offset_ms_ = 0;
};

} // namespace quorumd::archive
