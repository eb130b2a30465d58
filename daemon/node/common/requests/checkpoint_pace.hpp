#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>

namespace quorumd::node {

/// The time that a leader counts is lost with its term, unless the log has it. Returns how long a leader waits for its
/// next checkpoint of that time. A term then loses at most a quarter, and a long term writes few checkpoints.
[[nodiscard]] constexpr coro::duration checkpoint_pause(coro::duration led_for) {
  return std::max<coro::duration>(led_for / 3, std::chrono::milliseconds(25));
}

} // namespace quorumd::node
