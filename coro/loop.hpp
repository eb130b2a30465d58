#pragma once

#include "coro/clock.hpp"
#include "coro/run_queue.hpp"
#include "coro/task.hpp"
#include "coro/timers.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <memory>
#include <string>
#include <thread>
#include <utility>

namespace quorumd::coro {

/// A single-threaded event loop. An object belongs to one loop for life, and its entry points assert that they run
/// there. In production each loop has a thread. The simulator calls run_one_ready() instead.
class loop {
 public:
  enum class drive {
    thread, ///< start() creates a thread; timers and sockets use Asio
    manual, ///< for the simulator: no thread and no Asio I/O object
  };

  loop(std::string name, const clock& c, drive d = drive::thread);
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;
  ~loop();

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] executor get_executor() { return context_.get_executor(); }
  [[nodiscard]] coro::timers& timers() { return timers_; }
  [[nodiscard]] run_queue& ready() { return ready_; }
  [[nodiscard]] time_point now() const { return timers_.now(); }
  [[nodiscard]] std::uint64_t calendar_ms() { return timers().the_clock().calendar_ms(); }
  /// See clock::worked.
  void worked(std::size_t visits) const { timers_.the_clock().worked(visits); }

  /// Runs f on this loop, later. Any thread may call it.
  template <class F>
  void post(F&& f) {
    ready_.post(std::forward<F>(f));
  }

  /// Continues after the other work that waits for this loop.
  [[nodiscard]] task<void> yield();

  /// Whether the caller runs on this loop.
  [[nodiscard]] bool here() const { return current_ == this; }
  /// Aborts if the caller does not run on this loop.
  void assert_here() const;

  /// Starts the loop's thread. An exception that leaves a handler ends the process.
  void start();
  /// Lets the thread finish all queued work, then joins it. Call it from another thread, after every task group of the
  /// loop was joined.
  void stop();

  /// For drive::manual: runs at most one ready handler. Returns whether there was one.
  bool run_one_ready();

 private:
  class asio_timer;
  void run_thread();

  static thread_local const loop* current_;

  std::string name_;
  boost::asio::io_context context_;
  run_queue ready_;
  coro::timers timers_;
  std::unique_ptr<asio_timer> timer_;
  std::unique_ptr<boost::asio::executor_work_guard<executor>> work_;
  std::thread thread_;
};

} // namespace quorumd::coro
