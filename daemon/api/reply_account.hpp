#pragma once

#include "daemon/api/shared_memory.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace quorumd::api {

/// Counts one client's replies in the pool of all clients, and decides whether the group may make a further one.
/// A refusal is remembered, so that take_wish() can tell when to try again.
class reply_account {
 public:
  /// The client may hold as much as the pool has left, and `own_max` at most.
  reply_account(shared_pool& pool, std::size_t own_max)
      : pool_(pool)
      , own_max_(own_max) {}

  // --- on either loop ---
  void take(std::size_t bytes);
  void give(std::size_t bytes);
  /// Made, and not yet taken by the socket.
  [[nodiscard]] std::size_t held() const { return held_.load(); }
  [[nodiscard]] std::size_t share() const { return std::min(own_max_, pool_.left()); }
  /// Something else has refused a reply.
  void wish() { wish_ = true; }
  /// Whether a reply was refused and may have room now. Only one caller gets true.
  [[nodiscard]] bool take_wish();

  // --- on the group's loop ---
  /// `staged` bytes were made in this turn.
  [[nodiscard]] bool has_room(std::size_t staged) const;
  /// A message of about that size follows in this turn. It counts at once, because one event can go to all clients.
  void expect(std::size_t bytes);
  /// The turn ends, and has made so many bytes.
  void settle(std::size_t staged);
  /// Reserves room for a reply that cannot wait once it has begun. Ask can_reserve() first.
  void reserve(std::size_t bytes);
  void unreserve(std::size_t bytes);
  [[nodiscard]] bool can_reserve(std::size_t bytes) const;

 private:
  /// Less than this is not worth the pool's attention before it is made.
  static constexpr std::size_t small_bytes = 4096;

  shared_pool& pool_;
  const std::size_t own_max_;
  std::atomic<std::size_t> held_{0};
  mutable std::atomic<bool> wish_{false};

  // The group's loop.
  std::size_t reserved_ = 0;
  std::size_t expected_ = 0;
  std::size_t taken_early_ = 0; ///< the part of expected_ that the pool has counted
};

} // namespace quorumd::api
