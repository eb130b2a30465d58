#include "daemon/node/group/cluster_calendar.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace quorumd::node {
namespace {

std::uint64_t shifted_time(std::uint64_t ms, std::int64_t by) {
  const auto bounded = static_cast<std::int64_t>(std::min(ms, std::uint64_t{1} << 60));
  return static_cast<std::uint64_t>(std::max<std::int64_t>(bounded + by, 0));
}

} // namespace

std::pair<std::int64_t, std::int64_t> cluster_calendar::round::age(std::uint64_t own_now_ms,
                                                                   coro::time_point now) const {
  constexpr std::int64_t rounding = 2;
  const std::int64_t steady = (now - began) / std::chrono::milliseconds(1);
  const auto wall = static_cast<std::int64_t>(own_now_ms - own_ms);
  return {std::min(steady, wall) - rounding, std::max(steady, wall) + rounding};
}

void cluster_calendar::begin_round(std::uint64_t own_ms, coro::time_point now) {
  newest_ = {now, own_ms, {}};
  has_ended_ = false;
}

void cluster_calendar::answered(node_id from, std::uint64_t calendar_ms, coro::time_point now) {
  newest_.others[from] = {shifted_time(calendar_ms, (newest_.began - now) / std::chrono::milliseconds(1)), calendar_ms};
  if (has_ended_ || newest_.others.size() >= used_.others.size()) used_ = newest_;
}

void cluster_calendar::end_round() {
  has_ended_ = true;
  if (!newest_.others.empty()) used_ = newest_;
}

calendar_bounds cluster_calendar::bounds(std::uint64_t own_ms, coro::time_point now) const {
  if (used_.others.empty()) return {0, own_ms};
  std::vector earliest{used_.own_ms};
  std::vector latest{used_.own_ms};
  for (const auto& [id, its] : used_.others) {
    if (its.latest_ms == 0) continue;
    earliest.push_back(its.earliest_ms);
    latest.push_back(its.latest_ms);
  }
  std::ranges::sort(earliest);
  std::ranges::sort(latest);
  const auto [least, most] = used_.age(own_ms, now);
  const std::uint64_t low_ms = earliest[(earliest.size() - 1) / 2];
  const std::uint64_t high_ms = latest[latest.size() / 2];
  return {shifted_time(low_ms, least), shifted_time(high_ms, most),
          shifted_time(std::max(low_ms, std::min(used_.own_ms, high_ms)),
                       (now - used_.began) / std::chrono::milliseconds(1)),
          earliest[earliest.size() / 2] > shifted_time(latest[(latest.size() - 1) / 2], calendar_bounds::doubt_ms_max)};
}

} // namespace quorumd::node
