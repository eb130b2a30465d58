#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// Counts the bytes of one kind that all clients hold. Each client may hold as many bytes as are left, up to a limit of
/// its own. So a few clients may hold much, and many clients leave some for the next one. Any loop may call it.
class shared_pool {
 public:
  explicit shared_pool(std::size_t bytes_max)
      : max_(bytes_max) {}

  void take(std::size_t bytes) { held_.fetch_add(bytes, std::memory_order_relaxed); }
  void give(std::size_t bytes) { held_.fetch_sub(bytes, std::memory_order_relaxed); }
  [[nodiscard]] std::size_t held() const { return held_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t left() const { return left_of(max_); }
  /// Guests (see guest_status) may take bytes only while half of the pool is free.
  [[nodiscard]] std::size_t left_for_guests() const { return left_of(max_ / 2); }
  /// Clients whose credentials are being examined must leave a quarter.
  [[nodiscard]] std::size_t left_for_examined() const { return left_of(max_ - max_ / 4); }
  /// Whether clients that hold memory and read nothing must be closed, because they are in the way of others.
  [[nodiscard]] bool nearly_full() const { return held() > max_ - max_ / 8; }

 private:
  [[nodiscard]] std::size_t left_of(std::size_t bytes) const { return bytes - std::min(held(), bytes); }

  const std::size_t max_;
  std::atomic<std::size_t> held_{0};
};

/// The memory for requests under way and for replies that clients have not read. Each gets half, so that waiting
/// requests cannot prevent the replies of other clients. Watches and waiting calls have a limit of their own, because
/// they stay.
struct shared_memory {
  shared_memory(std::size_t bytes_max, std::size_t watches_max)
      : requests(bytes_max / 2)
      , replies(bytes_max - bytes_max / 2)
      , watches(watches_max) {}
  [[nodiscard]] std::size_t held() const { return requests.held() + replies.held(); }

  shared_pool requests;
  shared_pool replies;
  shared_pool watches;
};

} // namespace quorumd::api
