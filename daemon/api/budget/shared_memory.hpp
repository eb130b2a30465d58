#pragma once

#include "daemon/api/budget/memory_queue.hpp"
#include "daemon/api/budget/part_limit.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// No pool counts an empty buffer of a connection, so it keeps only this much memory.
inline constexpr std::size_t idle_buffer_bytes = std::size_t{16} * 1024;

/// Counts the bytes of one kind that all clients hold. Each client may hold as many bytes as are left, up to a limit of
/// its own. So a few clients may hold much, and many clients leave some for the next one. Any loop may call it.
class shared_pool {
 public:
  /// A pool may be a part of a `whole`. Its bytes then count in both, and the smaller rest is left. See
  /// part_limit().
  explicit shared_pool(std::size_t bytes_max, shared_pool* whole = nullptr)
      : max_(bytes_max)
      , whole_(whole) {}
  void resize(std::size_t bytes_max) { max_.store(bytes_max, std::memory_order_relaxed); }

  void take(std::size_t bytes) {
    held_.fetch_add(bytes, std::memory_order_relaxed);
    if (whole_ == nullptr) return;
    whole_->in_parts_.fetch_add(bytes, std::memory_order_relaxed);
    whole_->take(bytes);
  }
  void give(std::size_t bytes) {
    held_.fetch_sub(bytes, std::memory_order_relaxed);
    if (whole_ == nullptr) return;
    whole_->in_parts_.fetch_sub(bytes, std::memory_order_relaxed);
    whole_->give(bytes);
  }
  /// Reserved bytes are an estimate, often far too high. So they hold back only further reservations.
  void reserve(std::size_t bytes) {
    reserved_.fetch_add(bytes, std::memory_order_relaxed);
    if (whole_ != nullptr) whole_->reserve(bytes);
  }
  void unreserve(std::size_t bytes) {
    reserved_.fetch_sub(bytes, std::memory_order_relaxed);
    if (whole_ != nullptr) whole_->unreserve(bytes);
  }
  [[nodiscard]] bool can_reserve() const {
    return held() + reserved_.load(std::memory_order_relaxed) < most() && (whole_ == nullptr || whole_->can_reserve());
  }
  [[nodiscard]] std::size_t held() const { return held_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t left() const { return left_beside(0); }
  /// Guests (see guest_status) may take bytes only while half of the pool is free.
  [[nodiscard]] std::size_t left_for_guests() const { return left_beside(2); }
  /// Clients whose credentials are being examined must leave a quarter.
  [[nodiscard]] std::size_t left_for_examined() const { return left_beside(1); }
  /// Whether clients that hold memory and read nothing must be closed, because they are in the way of others.
  [[nodiscard]] bool nearly_full() const {
    return held() > most() - most() / 8 || (whole_ != nullptr && whole_->nearly_full());
  }
  /// Whether small replies may still be made. They may exceed the pool by an eighth.
  [[nodiscard]] bool has_headroom() const {
    const std::size_t all = most();
    return held() < all + all / 8 && (whole_ == nullptr || whole_->has_headroom());
  }
  /// Whether the pool holds far more than it may, because estimates were too low.
  [[nodiscard]] bool is_overdrawn() const {
    constexpr std::size_t least_excess = std::size_t{8} << 20; // a small pool is passed by a few replies
    const std::size_t all = max_.load(std::memory_order_relaxed);
    return held() > all + std::max(all / 2, least_excess) || (whole_ != nullptr && whole_->is_overdrawn());
  }

 private:
  [[nodiscard]] std::size_t most() const {
    const std::size_t own_max = max_.load(std::memory_order_relaxed);
    if (whole_ == nullptr) return own_max;
    return part_limit(held(), own_max, whole_->in_parts_.load(std::memory_order_relaxed), whole_->most());
  }
  /// The bytes that are left if so many quarters of the pool must stay free.
  [[nodiscard]] std::size_t left_beside(std::size_t quarters) const {
    const std::size_t all = most();
    const std::size_t usable = all - all / 4 * quarters;
    const std::size_t own = usable - std::min(held(), usable);
    return whole_ != nullptr ? std::min(own, whole_->left_beside(quarters)) : own;
  }

  std::atomic<std::size_t> max_;
  shared_pool* const whole_;
  std::atomic<std::size_t> held_{0};
  std::atomic<std::size_t> in_parts_{0}; ///< the bytes of held_ that parts hold
  std::atomic<std::size_t> reserved_{0};
};

/// The memory for requests under way and for replies that clients have not read. Each gets half, so that waiting
/// requests cannot prevent the replies of other clients. Watches and waiting calls have a limit of their own, because
/// they stay.
struct shared_memory {
  shared_memory(std::size_t bytes_max, std::size_t watches_max)
      : requests(bytes_max / 2)
      , replies(bytes_max - bytes_max / 2)
      , joins(bytes_max - bytes_max / 2)
      , watches(watches_max) {}
  /// A part of `whole`. It has no room before resize().
  explicit shared_memory(shared_memory* whole)
      : requests(0, &whole->requests)
      , replies(0, &whole->replies)
      , joins(0, &whole->joins)
      , watches(0, &whole->watches) {}
  void resize(std::size_t bytes_max, std::size_t watches_max) {
    requests.resize(bytes_max / 2);
    replies.resize(bytes_max - bytes_max / 2);
    joins.resize(bytes_max - bytes_max / 2);
    watches.resize(watches_max);
  }
  [[nodiscard]] std::size_t held() const { return requests.held() + replies.held(); }

  shared_pool requests;
  memory_queue large_requests; ///< they wait for `requests`
  shared_pool replies;
  shared_pool joins; ///< the most that the large watch responses in the making can take; each needs a few turns
  shared_pool watches;
};

} // namespace quorumd::api
