#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

namespace quorumd::testing {

/// Virtual time for a loop with its own thread and real sockets. No timeout expires while the machine stalls the loop
/// or the test.
class stepped_clock final : public coro::clock {
 public:
  static constexpr coro::duration step = std::chrono::milliseconds(1);

  [[nodiscard]] coro::time_point now() const override { return now_.load(); }

  /// The loop gets a turn for each step, and the kernel gets at least the real time. Call it from another thread.
  void pass(coro::loop& l, coro::duration length) {
    for (const coro::time_point until = now() + length; now() < until;) {
      std::this_thread::sleep_for(step);
      std::packaged_task<void()> advance([&] {
        now_ = now() + step;
        l.timers().fire_due();
      });
      const std::future<void> advanced = advance.get_future();
      l.post(std::move(advance));
      advanced.wait();
    }
  }

 private:
  /// Far ahead of the real clock, so that the loop's own timer never expires.
  std::atomic<coro::time_point> now_{std::chrono::steady_clock::now() + std::chrono::days(1)};
};

} // namespace quorumd::testing
