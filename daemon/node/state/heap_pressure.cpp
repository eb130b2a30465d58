#include "daemon/node/state/heap_pressure.hpp"

#include "consensus/types/capacity.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {

constexpr std::uint64_t squeeze_steps = 3;
constexpr std::uint64_t step_bytes_max = std::uint64_t{32} << 20;
/// A limit whose stores can grow by more has enough margin beyond its heap for the rest.
constexpr std::uint64_t burst_bytes_max = 2 * step_bytes_max;

std::uint64_t less_or_zero(std::uint64_t bytes, std::uint64_t taken) {
  return bytes - std::min(bytes, taken);
}

} // namespace

void heap_pressure::measure(coro::time_point now) {
  const std::uint64_t limit = limit_;
  if (gauge_ == nullptr || (limit == 0 && room_ == UINT64_MAX)) return;
  const std::unique_lock lock(measuring_, std::try_to_lock);
  if (!lock || now < measure_at_) return;
  measure_at_ = now + measure_every;
  const std::uint64_t most = heap_bytes_max_of(limit);
  room_ = limit == 0 ? UINT64_MAX : less_or_zero(most, gauge_->used_bytes(most));
  exhausted_at_ = is_short() ? std::min(exhausted_at_, now + exhausted_after) : coro::time_point::max();
  is_exhausted_ = now >= exhausted_at_;
  squeeze_ = next_squeeze(now);
}

std::uint64_t heap_pressure::step_bytes() const {
  return std::min(limit_ / 32, step_bytes_max);
}

std::uint64_t heap_pressure::history_room_bytes() const {
  return less_or_zero(room_, squeeze_steps * step_bytes());
}

heap_pressure::squeeze heap_pressure::next_squeeze(coro::time_point now) {
  const std::uint64_t step = step_bytes();
  const std::uint64_t room = room_;
  squeezes_all_at_ = room < step ? std::min(squeezes_all_at_, now + squeezes_all_after) : coro::time_point::max();
  if (now >= squeezes_all_at_) return squeeze::all;
  const std::uint64_t kept = std::clamp(growth_.load(), 2 * step, burst_bytes_max);
  if (room < kept) return squeeze::newcomers;
  return room < kept + step ? squeeze::guests : squeeze::none;
}

} // namespace quorumd::node
