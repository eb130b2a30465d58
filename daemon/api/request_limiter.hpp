#pragma once

#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// Bounds the requests of all clients that are under way on this node. Requests for health and status have urgent_more
/// places of their own, so that they are answered when all others are refused. Any loop may call it.
class request_limiter {
 public:
  explicit request_limiter(std::size_t requests_max)
      : max_(requests_max) {}
  static constexpr std::size_t urgent_more = 64;

  /// Counts one more request. False: there is no place for it.
  [[nodiscard]] bool enter(bool urgent = false) {
    if (count_.fetch_add(1, std::memory_order_relaxed) < max_ + (urgent ? urgent_more : 0)) return true;
    leave(1);
    return false;
  }
  /// Guests (see guest_status) get further places only while half of them are free.
  [[nodiscard]] bool has_place_for_guests() const { return count() < max_ / 2; }
  /// Counts one more request beyond the bound: it continues an answer that has begun.
  void enter_again() { count_.fetch_add(1, std::memory_order_relaxed); }
  void leave(std::size_t n) { count_.fetch_sub(n, std::memory_order_relaxed); }
  [[nodiscard]] std::size_t count() const { return count_.load(std::memory_order_relaxed); }

 private:
  const std::size_t max_;
  std::atomic<std::size_t> count_{0};
};

} // namespace quorumd::api
