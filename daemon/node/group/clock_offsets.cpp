#include "daemon/node/group/clock_offsets.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <vector>

namespace quorumd::node {
namespace {

/// Every difference of two such times fits into 64 bits as nanoseconds.
std::int64_t bounded_calendar(std::uint64_t ms) {
  return static_cast<std::int64_t>(std::min(ms, std::uint64_t{1} << 43));
}

} // namespace

void clock_offsets::measured(node_id id, std::uint64_t calendar_ms, coro::time_point asked, coro::time_point answered) {
  samples_[id] = {bounded_calendar(calendar_ms), asked, answered};
}

std::map<node_id, std::int64_t> clock_offsets::from_median(node_id self, std::uint64_t calendar_ms,
                                                           coro::time_point now) const {
  constexpr std::chrono::milliseconds ms(1);
  std::map<node_id, std::int64_t> all{{self, 0}};
  std::vector<std::int64_t> sorted{0};
  for (const auto& [id, s] : samples_) {
    const std::int64_t ahead = s.calendar_ms - bounded_calendar(calendar_ms);
    all[id] = std::clamp<std::int64_t>(0, ahead + (now - s.answered) / ms, ahead + (now - s.asked) / ms);
    sorted.push_back(all[id]);
  }
  std::ranges::sort(sorted);
  // The farther of two middle clocks counts. Otherwise no member would doubt its own clock if two halves disagree.
  const std::int64_t low = sorted[(sorted.size() - 1) / 2];
  const std::int64_t high = sorted[sorted.size() / 2];
  const std::int64_t median = std::abs(low) > std::abs(high) ? low : high;
  for (auto& [id, offset] : all) offset -= median;
  return all;
}

} // namespace quorumd::node
