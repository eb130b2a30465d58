#pragma once

#include "daemon/api/budget/budget.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace quorumd::api {

/// Decides whether the group may make a further reply for one connection. The group keeps no reply that it may not
/// make: a read waits, and a watch continues later from the history.
///
/// A refusal marks the connection as blocked. When enough of its replies have left, the connection's loop clears the
/// mark with try_unblock() and wakes the group. The group checks again after it has set the mark, so no wake-up is
/// lost.
///
/// A client may pause one call and wait for another. So each kind of reply stops at its own level of the connection's
/// share, and small replies have headroom beyond it.
class reply_backpressure {
 public:
  /// The value is the number of quarters of the share below which such a reply may be made.
  enum class kind : std::uint8_t {
    pageable = 1, ///< a cursor can replace it
    backlog = 2,  ///< events for a call that has unsent ones
    events = 3,
    any = 4,
  };

  explicit reply_backpressure(connection_budget& budget)
      : own_(budget.reply_bytes)
      , shared_(budget.shared) {}

  /// The client can pause single calls. Call this before its first request.
  void add_headroom();

  // --- on either loop ---
  /// The bytes of replies that the connection may hold now.
  [[nodiscard]] std::size_t share() const { return std::min(own_.own_limit(), shared_.reply_bytes.available()); }
  /// Whether the client has headroom, and has not used it up.
  [[nodiscard]] bool has_headroom() const { return headroom_ != 0 && fits_headroom(own_.used()); }
  /// Something else has refused a reply, and needs the same wake-up.
  void block() const { is_blocked_ = true; }
  /// Whether a reply was refused and may fit now. Only one caller gets true.
  [[nodiscard]] bool try_unblock();

  // --- on the group's loop; `staged` bytes were made in this turn ---
  [[nodiscard]] bool admits(std::size_t staged, kind k = kind::any) const;
  /// For a reply that is small, or that the client's window takes at once.
  [[nodiscard]] bool admits_small(std::size_t staged, std::size_t bytes) const;
  /// For so many bytes of events of a call that has `unsent` bytes, and whose client takes `window` at once.
  [[nodiscard]] bool admits_events(std::size_t staged, std::size_t bytes, std::size_t unsent, std::size_t window) const;

  /// A message of about that size follows in this turn. It counts at once, because one event can go to all clients.
  void expect(std::size_t bytes);
  /// Ends the turn. The result stands for the staged bytes, and travels with them.
  [[nodiscard]] reservation end_turn(std::size_t staged);

  /// Estimates are for replies that cannot wait once they have begun, such as those of commands in the log.
  [[nodiscard]] bool admits_estimate(std::size_t bytes) const;
  void add_estimate(std::size_t bytes);
  void remove_estimate(std::size_t bytes);

 private:
  /// Less than this counts in the shared pools only after it is made.
  static constexpr std::size_t small_bytes = 4096;

  [[nodiscard]] bool fits_headroom(std::size_t total) const;

  // Either loop.
  pool& own_;
  shared_budget& shared_;
  std::size_t headroom_ = 0;
  mutable std::atomic<bool> is_blocked_{false};

  // The group's loop.
  std::size_t estimated_ = 0;
  reservation large_estimates_{shared_.reply_estimates};
  std::size_t expected_ = 0;
  reservation expected_early_{shared_.reply_bytes};
};

} // namespace quorumd::api
