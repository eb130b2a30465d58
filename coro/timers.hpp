#pragma once

#include "coro/clock.hpp"
#include "coro/run_queue.hpp"
#include "coro/task.hpp"
#include "metrics/histogram.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::coro {

/// The deadlines of one loop in one queue. In production a single Asio timer waits for the earliest. The simulator
/// takes them from the queue itself.
class timers {
  /// A deadline, and a unique number that orders equal deadlines.
  using key = std::pair<time_point, std::uint64_t>;

 public:
  /// Learns when the earliest deadline becomes earlier, when an alarm postpones it, and when a cancellation removes the
  /// last one.
  class driver {
   public:
    virtual ~driver() = default;
    virtual void arm(time_point earliest) = 0;
    virtual void postponed(time_point /*earliest*/) {}
    virtual void idle() {}
  };

  /// A deadline that can move while one coroutine waits for it. It must outlive the wait.
  class alarm {
   public:
    explicit alarm(timers& t)
        : timers_(t) {}
    alarm(const alarm&) = delete;
    alarm& operator=(const alarm&) = delete;

    void set(time_point deadline);
    /// Returns at the deadline that was set last. Throws operation_aborted when cancelled.
    [[nodiscard]] task<void> wait();

   private:
    timers& timers_;
    key key_{time_point::max(), UINT64_MAX};
  };

  timers(const clock& c, run_queue& ready)
      : clock_(c)
      , ready_(ready) {}
  timers(const timers&) = delete;
  timers& operator=(const timers&) = delete;
  ~timers();

  [[nodiscard]] time_point now() const { return clock_.now(); }
  [[nodiscard]] const clock& the_clock() const { return clock_; }
  /// Returns at the deadline, or in the loop's next turn if the deadline is past. Throws operation_aborted when
  /// cancelled.
  [[nodiscard]] task<void> sleep_until(time_point deadline);
  [[nodiscard]] task<void> sleep_for(duration d) { return sleep_until(after(d)); }

  /// How late sleeping coroutines continued, in nanoseconds. They are late if the loop had other work or stood still.
  [[nodiscard]] const metrics::histogram& lag() const { return lag_; }

  // --- for the driver of the loop ---
  void set_driver(driver* d) { driver_ = d; }
  [[nodiscard]] std::optional<time_point> earliest() const {
    if (sleepers_.empty()) return std::nullopt;
    return sleepers_.begin()->first.first;
  }
  /// Posts every coroutine whose deadline has passed. Returns their number.
  std::size_t fire_due();

 private:
  using sleepers = std::map<key, std::optional<waiting_task>>;
  [[nodiscard]] time_point after(duration d) const;
  void add(key k, waiting_task wake);
  void cancel(key k);
  void complete(sleepers::iterator sleeper, boost::system::error_code why);
  void wake(waiting_task& w, time_point deadline, boost::system::error_code why);

  const clock& clock_;
  run_queue& ready_;
  driver* driver_ = nullptr;
  metrics::histogram lag_;
  std::uint64_t next_number_ = 0;
  sleepers sleepers_;
  std::vector<sleepers::node_type> spare_; // kept for reuse, so that a sleep allocates nothing after warm-up
};

} // namespace quorumd::coro
