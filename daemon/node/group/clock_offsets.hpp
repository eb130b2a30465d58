#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <cstdint>
#include <map>

namespace quorumd::node {

/// Compares the members' wall clocks. A slow answer widens a measurement, and never looks like skew.
class clock_offsets {
 public:
  /// The member has read its clock between these two moments.
  void measured(node_id id, std::uint64_t calendar_ms, coro::time_point asked, coro::time_point answered);
  void forget_if(const auto& is_gone) {
    std::erase_if(samples_, [&](const auto& s) { return is_gone(s.first); });
  }

  /// How many milliseconds each clock is ahead of the median, including this member's own.
  [[nodiscard]] std::map<node_id, std::int64_t> from_median(node_id self, std::uint64_t calendar_ms,
                                                            coro::time_point now) const;

 private:
  /// It refers to the steady clock, so a step of this member's wall clock shows at once.
  struct sample {
    std::int64_t calendar_ms = 0;
    coro::time_point asked;
    coro::time_point answered;
  };

  std::map<node_id, sample> samples_;
};

} // namespace quorumd::node
