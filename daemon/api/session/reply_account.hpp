#pragma once

#include "daemon/api/budget/shared_memory.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace quorumd::api {

/// Counts one client's replies in the pool of all clients, and decides whether the group may make a further one.
/// A refusal is remembered, so that take_wish() can tell when to try again.
///
/// A client may pause one call and wait for another. So each kind of reply stops at its own level of the client's
/// share, and small replies have headroom beyond it.
class reply_account {
 public:
  /// The value is the number of quarters of the share below which such a reply may be made.
  enum class kind : std::uint8_t {
    pageable = 1, ///< a cursor can replace it
    backlog = 2,  ///< events for a call that has unsent ones
    events = 3,
    any = 4,
  };

  /// The client may hold as much as the pool has left, and `own_max` at most.
  reply_account(shared_pool& pool, std::size_t own_max)
      : pool_(pool)
      , own_max_(own_max) {}

  /// The client can pause single calls. Call this before its first request.
  void add_headroom();

  // --- on either loop ---
  /// Whether the client has headroom, and has not used it up.
  [[nodiscard]] bool has_headroom() const { return headroom_ != 0 && fits_headroom(held()); }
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
  [[nodiscard]] bool has_room(std::size_t staged, kind k = kind::any) const;
  /// For a reply that is small, or that the client's window takes at once.
  [[nodiscard]] bool has_headroom_for(std::size_t staged, std::size_t bytes) const;
  /// See reply_outbox::has_room_for_events().
  [[nodiscard]] bool has_room_for_events(std::size_t staged, std::size_t bytes, std::size_t unsent,
                                         std::size_t window) const;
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

  [[nodiscard]] bool fits_headroom(std::size_t total) const;

  shared_pool& pool_;
  const std::size_t own_max_;
  std::size_t headroom_ = 0;
  std::atomic<std::size_t> held_{0};
  mutable std::atomic<bool> wish_{false};

  // The group's loop.
  std::size_t reserved_ = 0;
  std::size_t expected_ = 0;
  std::size_t taken_early_ = 0; ///< the part of expected_ that the pool has counted
};

} // namespace quorumd::api
