#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "tests/mutants/planted.hpp"
#include "tests/sim/coverage.hpp"
#include "tests/sim/prng.hpp"
#include "tests/sim/seeds.hpp"
#include "tests/sim/trace.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Virtual time, and everything that runs on it: the loops of all nodes, and an agenda of events of the simulated
/// network, disks and faults. The seed decides which loop runs its next handler. Time passes only when no handler is
/// ready, except for the cost of each handler. The work of a handler takes time only on its own loop.
class scheduler final : public coro::clock {
 public:
  /// `step_cost` is the time for each handler.
  scheduler(const seeds& s, bool print, coro::duration step_cost);
  ~scheduler() override;

  [[nodiscard]] coro::time_point now() const override { return now_ + worked_; }
  /// The clock of the owner's machine and loops. `now` equals virtual time, unless the clock is stopped. `boot_us` has
  /// its own start and speed.
  [[nodiscard]] const coro::clock& clock_of(std::uint64_t owner) { return clock(owner); }
  /// Lets the owner's boot_us run faster by that many thousandths.
  void drift(std::uint64_t owner, std::int64_t per_mille) { clock(owner).drift = per_mille; }
  /// Advances the owner's boot_us, as after a sleep.
  void jump(std::uint64_t owner, coro::duration by) { clock(owner).jumped += by; }
  /// Sets how far the owner's calendar is ahead of virtual time. Without this call, it is 55 years ahead of the owner's
  /// boot_us.
  void set_calendar(std::uint64_t owner, std::chrono::milliseconds ahead) { clock(owner).calendar = ahead; }
  /// Lets the owner's machine sleep for that time, or until it is resumed. Its `now` stops, and its boot_us does not.
  void sleep(std::uint64_t owner, coro::duration d);
  /// The value of the owner's clock at that time, unless it is stopped.
  [[nodiscard]] coro::time_point at_owner(std::uint64_t owner, coro::time_point when) {
    return when - clock(owner).slept - clock(owner).sleeps_for;
  }
  /// Stops the owner's clock until that moment, while its handlers run. After that the clock is right again.
  void stand_still(std::uint64_t owner, coro::time_point until) { clock(owner).stand_still(until); }
  /// Adds work to the current handler. Its loop runs no other handler in that time.
  void worked(std::size_t visits) const override { worked_ += visit_cost_ * static_cast<std::int64_t>(visits); }
  /// The earliest time at which data can leave the owner's machine. A handler runs in one step, so the owner's other
  /// loops know its results, and the time of its end, while it still works. Other machines must not.
  [[nodiscard]] coro::time_point earliest_output(std::uint64_t owner) const;
  /// Sets the time for one visited record.
  void set_visit_cost(coro::duration d) { visit_cost_ = d; }
  [[nodiscard]] coro::duration elapsed() const { return now_ - start_; }
  [[nodiscard]] const seeds& random() const { return random_; }
  /// From now on, all new random sequences and the order of handlers depend on that number.
  void turn(std::uint64_t number);
  [[nodiscard]] sim::trace& trace() { return trace_; }
  /// Adds an event of this moment to the trace.
  void record(const char* what, std::uint64_t a = 0, std::uint64_t b = 0, std::uint64_t c = 0) {
    trace_.event(now_, what, a, b, c);
    if (coverage_ != nullptr) coverage_->event(elapsed(), what, a, b);
  }
  /// Also reports events to this object.
  void set_coverage(coverage* c) { coverage_ = c; }

  /// Creates a loop of this simulation, which exists until release(). `owner` identifies its node in the trace.
  [[nodiscard]] std::unique_ptr<coro::loop> make_loop(std::string name, std::uint64_t owner);
  void release(const coro::loop& l);
  /// Stops the owner's handlers and timers until they are resumed. Resuming wakes a machine that sleeps.
  void pause(std::uint64_t owner, bool paused);
  /// Pauses the loop's next handler just after it has read the clock. The handler sees that old time until it reports
  /// work (coro::clock::worked). The owner's other loops continue.
  void hold_up(const coro::loop& l, coro::duration length);
  /// Multiplies the time for the owner's work.
  void slow_down(std::uint64_t owner, std::int64_t times) { clock(owner).slowness = times; }

  /// Calls f at that time, or as soon as possible, after all events that are due earlier or were scheduled earlier.
  void at(coro::time_point when, std::function<void()> f);
  void after(coro::duration d, std::function<void()> f) { at(now() + d, std::move(f)); }

  /// Runs one handler or one event of the agenda, or advances the time, at most to the limit. Returns false if nothing
  /// is left before the limit. The time is then the limit.
  bool step(coro::time_point limit);
  /// Runs only the owner's handlers, without progress of time, until none is ready or the maximum is reached.
  std::size_t drain(std::uint64_t owner, std::size_t handlers_max);
  /// Whether the current step belongs to a worker, so it blocks no loop.
  [[nodiscard]] bool in_job() const { return in_job_; }
  void set_in_job(bool yes) { in_job_ = yes; }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  /// The longest time that a handler worked.
  [[nodiscard]] coro::duration longest_work() const { return longest_work_; }
  /// The owner of the last handler; 0 if there was none.
  [[nodiscard]] std::uint64_t last_owner() const { return last_owner_; }

 private:
  /// The times of a clock when a paused thread last read it.
  struct reading {
    coro::time_point at; ///< virtual time
    coro::time_point shown;
  };
  struct owners_clock final : coro::clock {
    owners_clock(const scheduler& s, std::uint64_t o)
        : time(s)
        , owner(o) {}
    [[nodiscard]] bool stands() const { return time.now_ < stands_until; }
    [[nodiscard]] coro::time_point now() const override {
      if (held) return held->shown;
      const coro::time_point awake = sleeps_for != coro::duration::zero() ? slept_from : time.now();
      latest = std::max(latest, (stands() ? stands_at : awake) - slept);
      return latest; // it never goes back, whatever happens to the machine at the same time
    }
    /// The virtual time at which this clock will show that value.
    [[nodiscard]] coro::time_point when(coro::time_point shown) const {
      return shown > coro::time_point::max() - slept ? coro::time_point::max() : shown + slept;
    }
    [[nodiscard]] std::uint64_t boot_us() const override;
    [[nodiscard]] std::uint64_t calendar_ms() const override {
      if (!calendar) return boot_us() / 1000 + std::chrono::milliseconds(std::chrono::years(55)).count();
      return static_cast<std::uint64_t>((time.now() - time.start_ + *calendar) / std::chrono::milliseconds(1));
    }
    void worked(std::size_t visits) const override {
      // With this bug a turn counts its ticks by the time before the pause. Its next look at boot_us() ends the pause.
      if (visits != 0 || !planted(bug::promise_from_before)) held.reset();
      time.worked(visits * static_cast<std::size_t>(slowness));
    }
    void stand_still(coro::time_point until) {
      if (!stands()) stands_at = time.now();
      stands_until = until;
    }

    const scheduler& time;
    const std::uint64_t owner;
    std::optional<std::chrono::milliseconds> calendar;
    std::int64_t drift = 0;
    std::int64_t slowness = 1;
    mutable std::optional<reading> held; ///< the time that the current handler read before its pause
    mutable coro::time_point latest{};   ///< that it has shown
    coro::duration jumped{};
    coro::duration slept{};
    coro::duration sleeps_for{}; ///< the sleep that goes on
    coro::time_point slept_from;
    coro::time_point stands_at;
    coro::time_point stands_until;
    coro::time_point works_until; ///< on any loop
  };
  [[nodiscard]] owners_clock& clock(std::uint64_t owner) {
    return clocks_.try_emplace(owner, *this, owner).first->second;
  }
  struct runner {
    coro::loop* loop;
    const boost::asio::detail::scheduler* queue;
    std::uint64_t owner;
    owners_clock* clock;
    bool paused = false;
    std::optional<reading> held{}; ///< until a handler reports work
    coro::time_point busy_until{};
  };
  struct item {
    coro::time_point when;
    std::uint64_t number; // orders events that are due at the same time
    std::function<void()> f;
    friend bool operator<(const item& a, const item& b) {
      return a.when != b.when ? a.when > b.when : a.number > b.number;
    }
  };

  bool run_ready();
  void note_work(runner& r);
  bool run_agenda();
  void fire_timers();
  [[nodiscard]] coro::time_point next_deadline() const;

  coro::time_point start_;
  coro::time_point now_;
  seeds random_;
  prng picks_;
  coro::duration step_cost_;
  coro::duration visit_cost_{};
  mutable coro::duration worked_{}; ///< by the current handler
  sim::trace trace_;
  coverage* coverage_ = nullptr;
  std::vector<runner> runners_;
  std::priority_queue<item> agenda_;
  std::uint64_t next_number_ = 0;
  coro::duration longest_work_{};
  std::uint64_t steps_ = 0;
  std::uint64_t last_owner_ = 0;
  std::map<std::uint64_t, owners_clock> clocks_;
  std::uint64_t steps_at_this_time_ = 0;
  bool in_job_ = false;
};

} // namespace quorumd::sim
