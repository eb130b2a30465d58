#include "daemon/node/ordering/turn_clock.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {
constexpr std::uint32_t made_up_max = 8; // ticks that one turn makes up for after a pause
} // namespace

coro::duration turn_clock::overdue() const {
  return std::max(loop_.now() - (counted_to_ + tick_ * slept_), coro::duration::zero());
}

std::uint32_t turn_clock::count(std::uint32_t patience_ticks) {
  const coro::time_point now = loop_.now();
  const auto passed = (now - counted_to_) / tick_;
  if (passed <= slept_ + std::min(made_up_max, patience_ticks / 4 + 1)) {
    counted_to_ += tick_ * passed;
    return static_cast<std::uint32_t>(passed);
  }
  counted_to_ = now;
  return 1;
}

void turn_clock::sleep(std::uint32_t ticks, coro::time_point due) {
  slept_ = ticks;
  wake_by(std::min(counted_to_ + tick_ * ticks, due));
}

void turn_clock::wake_by(coro::time_point due) {
  if (due >= wakes_) return;
  wakes_ = due;
  tasks_.spawn(wake_at(due));
}

coro::task<void> turn_clock::wake_at(coro::time_point at) {
  co_await loop_.timers().sleep_until(at);
  if (wakes_ == at) wakes_ = coro::time_point::max(); // otherwise an earlier wake-up is due, too
  wake_.set();
}

} // namespace quorumd::node
