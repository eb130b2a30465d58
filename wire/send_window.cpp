#include "wire/send_window.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::wire {
namespace {

/// A shorter delay may be jitter, or a busy processor.
constexpr auto harmless_delay = std::chrono::milliseconds(50);
/// The streams of a node share the periods, so they drain together.
constexpr auto base_period = std::chrono::seconds(15);
constexpr auto idle_probe_every = std::chrono::seconds(5);
constexpr auto first_reply_time = std::chrono::seconds(1);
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

void send_window::replied(coro::time_point now) {
  replies_ = std::min(replies_ + 1, probes_);
  if (awaited_.empty() || awaited_.front().number != replies_) return;
  const probe p = awaited_.front();
  awaited_.pop_front();
  acknowledged_ = p.sent;
  const coro::duration round_trip = now - p.at;
  const std::int64_t period = now.time_since_epoch() / base_period;
  if (std::exchange(period_, period) != period || round_trip + 2 * harmless_delay < base_) causes_delay_ = false;
  base_ = std::min(base_, round_trip);
  shortest_ = std::min(shortest_, round_trip);
  if (!drains_) return adapt(p.in_flight, round_trip);
  if (p.in_flight != 0) return;
  drains_ = false;
  base_ = round_trip;
  peak_bytes_ = bytes_;
  causes_delay_ = round_trip + harmless_delay / 2 < delayed_;
  idle_probe_at_ = now; // the other streams have had time to drain too
}

coro::duration send_window::reply_time() const {
  return shortest_ == coro::duration::max() ? first_reply_time : 2 * shortest_;
}

void send_window::adapt(std::size_t in_flight, coro::duration round_trip) {
  const std::chrono::duration<double> allowed = base_ + harmless_delay;
  if (round_trip <= allowed) {
    bytes_ = std::min(std::max(bytes_, 2 * in_flight), window_bytes_max);
    peak_bytes_ = std::max(peak_bytes_, bytes_);
  } else if (causes_delay_ && 4 * bytes_ > peak_bytes_) {
    const auto carried = static_cast<std::size_t>(static_cast<double>(in_flight) * (allowed / round_trip));
    bytes_ = (3 * bytes_ + carried + least_bytes) / 4;
  } else {
    drains_ = true;
    delayed_ = round_trip;
  }
}

} // namespace quorumd::wire
