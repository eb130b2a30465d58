#pragma once

#include "daemon/api/budget/part_limit.hpp"

#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// Bounds the requests of all clients that are under way on this node. Requests for health and status have urgent_more
/// places of their own, so that they are answered when all others are refused. Any loop may call it.
class request_limiter {
 public:
  /// A limiter may be a part of a `whole`. A request then needs a place in both. See part_limit().
  explicit request_limiter(std::size_t requests_max, request_limiter* whole = nullptr)
      : max_(requests_max)
      , whole_(whole) {}
  static constexpr std::size_t urgent_more = 64;

  /// Counts one more request. False: there is no place for it.
  [[nodiscard]] bool enter(bool urgent = false) {
    const std::size_t places = most() + (urgent ? urgent_more : 0);
    if (add_one() < places && (whole_ == nullptr || whole_->enter(urgent))) return true;
    remove(1);
    return false;
  }
  /// Guests (see guest_status) get further places only while half of them are free.
  [[nodiscard]] bool has_place_for_guests() const {
    return count() < most() / 2 && (whole_ == nullptr || whole_->has_place_for_guests());
  }
  /// Counts one more request beyond the bound: it continues an answer that has begun.
  void enter_again() {
    add_one();
    if (whole_ != nullptr) whole_->enter_again();
  }
  void leave(std::size_t n) {
    remove(n);
    if (whole_ != nullptr) whole_->leave(n);
  }
  [[nodiscard]] std::size_t count() const { return count_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool is_full() const { return count() >= most(); }

 private:
  [[nodiscard]] std::size_t most() const {
    if (whole_ == nullptr) return max_;
    return part_limit(count(), max_, whole_->in_parts_.load(std::memory_order_relaxed), whole_->max_);
  }
  /// Returns the previous count.
  std::size_t add_one() {
    if (whole_ != nullptr) whole_->in_parts_.fetch_add(1, std::memory_order_relaxed);
    return count_.fetch_add(1, std::memory_order_relaxed);
  }
  void remove(std::size_t n) {
    if (whole_ != nullptr) whole_->in_parts_.fetch_sub(n, std::memory_order_relaxed);
    count_.fetch_sub(n, std::memory_order_relaxed);
  }

  const std::size_t max_;
  request_limiter* const whole_;
  std::atomic<std::size_t> count_{0};
  std::atomic<std::size_t> in_parts_{0}; ///< the places of count_ that parts hold
};

} // namespace quorumd::api
