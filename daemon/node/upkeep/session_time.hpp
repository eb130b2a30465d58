#pragma once

#include "coro/clock.hpp"
#include "daemon/node/requests/proposer.hpp"
#include "daemon/node/state/applier.hpp"

#include <optional>

namespace quorumd::node {

/// As leader: tells the log how much time has passed, by which sessions of clients and their tokens end on every
/// member. A pause of the process ends no session at once. Belongs to the group's loop.
class session_time {
 public:
  /// `interval`: between two entries.
  session_time(const applier& state, proposer& log, coro::duration interval)
      : state_(state)
      , log_(log)
      , interval_(interval) {}

  /// Called a few times a second while this node leads.
  void maintain(coro::time_point now);
  /// This node no longer leads.
  void stop_leading() { counted_to_.reset(); }

 private:
  const applier& state_;
  proposer& log_;
  const coro::duration interval_;
  std::optional<coro::time_point> counted_to_; ///< nothing: there are no sessions and tokens
};

} // namespace quorumd::node
