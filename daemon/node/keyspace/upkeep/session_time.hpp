#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/state/applier.hpp"

#include <optional>

namespace quorumd::node {

/// As leader: tells the log how much time has passed, by which sessions of clients and their tokens end on every
/// member. A pause of the process ends no session at once. Belongs to the group's loop.
class session_time {
 public:
  /// `interval`: between two entries. A new leader begins with shorter ones, so that short terms count too.
  session_time(const applier& state, command_log& log, coro::duration interval)
      : state_(state)
      , log_(log)
      , interval_(interval) {}

  /// This node leads, and has applied everything that earlier leaders did.
  void lead(coro::time_point now);
  /// Called a few times a second while this node leads, and at due().
  void maintain(coro::time_point now);
  /// When a new leader's next entry is due; max(): the regular calls are enough.
  [[nodiscard]] coro::time_point due() const { return due_; }
  /// This node no longer leads.
  void stop_leading();

 private:
  const applier& state_;
  command_log& log_;
  const coro::duration interval_;
  coro::time_point led_since_;
  coro::time_point due_ = coro::time_point::max();
  std::optional<coro::time_point> counted_to_; ///< nothing: there are no sessions and tokens
};

} // namespace quorumd::node
