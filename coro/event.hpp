#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <optional>
#include <utility>

namespace quorumd::coro {

/// Wakes one waiting coroutine of the same loop. The event stays set until a wait consumes it, so no wake-up is lost.
class event {
 public:
  explicit event(loop& l)
      : loop_(l) {}
  event(const event&) = delete;
  event& operator=(const event&) = delete;
  /// No coroutine may still wait.
  ~event();

  void set();
  /// Consumes the event without waiting. Returns whether it was set.
  bool consume() { return std::exchange(set_, false); }
  /// Returns once the event is set, and consumes it. Only one coroutine may wait. Throws operation_aborted when
  /// cancelled.
  [[nodiscard]] task<void> wait();

 private:
  void begin(waiting_task h);
  void complete(boost::system::error_code why);

  loop& loop_;
  bool set_ = false;
  std::optional<waiting_task> waiter_;
};

} // namespace quorumd::coro
