#include "wire/send_window.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::wire {
namespace {

/// A shorter delay may be jitter, or a busy processor.
constexpr auto harmless_delay = std::chrono::milliseconds(50);
/// A longer route, or the queue of other traffic, slows the stream for at most two periods.
constexpr auto base_period = std::chrono::seconds(15);
constexpr auto idle_probe_every = std::chrono::seconds(5);
constexpr std::size_t awaited_probes_max = 16;
constexpr std::size_t window_bytes_max = std::size_t{64} * 1024 * 1024;

} // namespace

bool send_window::wants_probe(std::uint64_t sent, coro::time_point now) const {
  if (awaited_.empty()) return drains_ || sent - acknowledged_ >= step() || now >= idle_probe_at_;
  return awaited_.size() < awaited_probes_max && sent - awaited_.back().sent >= (drains_ ? 1 : step());
}

void send_window::probed(std::uint64_t sent, coro::time_point now) {
  ++probes_;
  idle_probe_at_ = now + idle_probe_every;
  if (awaited_.size() < awaited_probes_max) awaited_.push_back({probes_, sent, sent - acknowledged_, now});
}

/// A standing queue would become a part of the base, and then grow. So all streams let it drain at the same moments.
coro::duration send_window::update_base(coro::duration round_trip, coro::time_point now) {
  if (const std::int64_t period = now.time_since_epoch() / base_period; std::exchange(period_, period) != period) {
    drains_ = round_trip - harmless_delay / 2 > std::min(shortest_, shortest_before_);
    shortest_before_ = std::exchange(shortest_, round_trip);
  }
  shortest_ = std::min(shortest_, round_trip);
  return std::min(shortest_, shortest_before_);
}

void send_window::replied(coro::time_point now) {
  replies_ = std::min(replies_ + 1, probes_);
  if (awaited_.empty() || awaited_.front().number != replies_) return;
  const probe p = awaited_.front();
  awaited_.pop_front();
  acknowledged_ = p.sent;
  if (p.in_flight == 0 && std::exchange(drains_, false)) idle_probe_at_ = now;
  const coro::duration round_trip = now - p.at;
  const std::chrono::duration<double> allowed = update_base(round_trip, now) + harmless_delay;
  if (round_trip <= allowed) {
    bytes_ = std::min(std::max(bytes_, 2 * p.in_flight), window_bytes_max);
  } else {
    const auto carried = static_cast<std::size_t>(static_cast<double>(p.in_flight) * (allowed / round_trip));
    bytes_ = (3 * bytes_ + carried + least_bytes) / 4;
  }
}

} // namespace quorumd::wire
