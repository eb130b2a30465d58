#include "daemon/node/common/turn_clock.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {
constexpr std::uint32_t made_up_max = 8; // ticks that one turn makes up for after a pause
} // namespace

void turn_clock::start() {
  counted_to_ = loop_.now();
  tasks_.spawn(run_waking());
}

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
  alarm_.set(std::min(counted_to_ + tick_ * ticks, due));
}

coro::task<void> turn_clock::run_waking() {
  for (;;) {
    co_await alarm_.wait();
    alarm_.set(coro::time_point::max()); // the turn sets the next time
    wake_.set();
  }
}

} // namespace quorumd::node
