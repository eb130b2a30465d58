#pragma once

#include "coro/clock.hpp"
#include "coro/task.hpp"

#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <utility>
#include <vector>

namespace quorumd::coro {

/// A coroutine that waits.
using waiting_task = boost::asio::async_result<use_task_t, void(boost::system::error_code)>::handler_type;

/// The work that is ready on one loop. Asio asks the kernel for events between a handler and those that it posts. So a
/// coroutine that a handler wakes continues in that handler's **pass** instead. It never overtakes other work of this
/// queue, so the order is the same with and without passes.
class run_queue {
 public:
  /// After this time, a pass takes no more coroutines. So sockets and timers are not starved.
  static constexpr duration pass_max = std::chrono::milliseconds(1);
  /// A loop that ran nothing for this long has slept.
  static constexpr duration sleep_least = std::chrono::microseconds(10);

  /// Without `has_passes`, each coroutine gets its own handler. The simulator can then stop between any two.
  run_queue(executor e, const clock& c, bool has_passes)
      : executor_(e)
      , clock_(c)
      , has_passes_(has_passes) {}
  run_queue(const run_queue&) = delete;
  run_queue& operator=(const run_queue&) = delete;

  /// Runs f after the work that is ready now. Any thread may call it.
  template <class F>
  void post(F f) {
    posted_.fetch_add(1, std::memory_order_relaxed);
    boost::asio::post(executor_, [this, g = std::move(f)]() mutable {
      posted_.fetch_sub(1, std::memory_order_relaxed);
      begin_pass(duration::zero());
      F(std::move(g))(); // its captures end before the later work
      end_pass();
    });
  }

  /// Continues the coroutine after the work that is ready now. Call it on the loop.
  void resume(waiting_task t, boost::system::error_code why);
  /// Continues a coroutine whose socket is ready. Call it from Asio's handler. On a busy loop, the work that it causes
  /// waits for the other ready sockets, so that their requests form one batch.
  void resume_from_socket(waiting_task t, boost::system::error_code why);

 private:
  struct woken {
    waiting_task task;
    boost::system::error_code why;
  };
  /// The pass takes coroutines only if the loop has been idle for that long.
  void begin_pass(duration idle_least);
  void end_pass();

  const executor executor_;
  const clock& clock_;
  const bool has_passes_;
  std::atomic<std::size_t> posted_{0}; ///< handlers that wait in Asio's queue

  // Only for the loop:
  std::vector<woken> woken_;
  bool takes_more_ = false;
  time_point began_;
  time_point ended_;
};

} // namespace quorumd::coro
