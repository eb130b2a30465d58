#pragma once

#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// Bounds the requests of all clients that are under way on this node. Requests for health and status have urgent_more
/// places of their own, so that they are answered when all others are refused. Any loop may call it.
class request_limiter {
 public:
  /// A limiter may be a part of a `whole`. A request then needs a place in both.
  explicit request_limiter(std::size_t requests_max, request_limiter* whole = nullptr)
      : max_(requests_max)
      , whole_(whole) {}
  static constexpr std::size_t urgent_more = 64;

  /// Counts one more request. False: there is no place for it.
  [[nodiscard]] bool enter(bool urgent = false) {
    const bool fits = count_.fetch_add(1, std::memory_order_relaxed) < max_ + (urgent ? urgent_more : 0);
    if (fits && (whole_ == nullptr || whole_->enter(urgent))) return true;
    count_.fetch_sub(1, std::memory_order_relaxed);
    return false;
  }
  /// Guests (see guest_status) get further places only while half of them are free.
  [[nodiscard]] bool has_place_for_guests() const {
    return count() < max_ / 2 && (whole_ == nullptr || whole_->has_place_for_guests());
  }
  /// Counts one more request beyond the bound: it continues an answer that has begun.
  void enter_again() {
    count_.fetch_add(1, std::memory_order_relaxed);
    if (whole_ != nullptr) whole_->enter_again();
  }
  void leave(std::size_t n) {
    count_.fetch_sub(n, std::memory_order_relaxed);
    if (whole_ != nullptr) whole_->leave(n);
  }
  [[nodiscard]] std::size_t count() const { return count_.load(std::memory_order_relaxed); }

 private:
  const std::size_t max_;
  request_limiter* const whole_;
  std::atomic<std::size_t> count_{0};
};

} // namespace quorumd::api
