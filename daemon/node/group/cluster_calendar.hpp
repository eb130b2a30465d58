#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/cluster_view.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace quorumd::node {

/// Tells the time by the median of the members' wall clocks. It uses the readings of one round only, so two clocks that
/// are wrong at different times never count together. `own_ms` is this member's wall clock.
class cluster_calendar {
 public:
  void begin_round(std::uint64_t own_ms, coro::time_point now);
  /// Another member has answered the round. A time of 0 does not count.
  void answered(node_id from, std::uint64_t calendar_ms, coro::time_point now);
  /// Later answers still count.
  void end_round();

  [[nodiscard]] calendar_bounds bounds(std::uint64_t own_ms, coro::time_point now) const;

 private:
  struct round {
    coro::time_point began;
    std::uint64_t own_ms = 0;
    std::map<node_id, calendar_bounds> others; ///< their clocks when it began

    /// The least and the most milliseconds since then. The steady clock may stop, and the wall clock may be set.
    [[nodiscard]] std::pair<std::int64_t, std::int64_t> age(std::uint64_t own_now_ms, coro::time_point now) const;
  };

  round newest_;
  bool has_ended_ = false;
  round used_;
};

} // namespace quorumd::node
