#include "tests/sim/scheduler.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// Maximum number of handlers without progress of time. Above it, a handler repeats for ever.
constexpr std::uint64_t steps_at_once_max = 2'000'000;

// Most loops have nothing to do at a step, and Asio's poll of an idle loop took a quarter of a run's time. Its public
// interface does not show the queue, but an explicit instantiation may name a private member.
namespace asio_detail = boost::asio::detail;
bool has_handlers(const asio_detail::scheduler& s);
template <auto Queue>
struct queue_reader {
  friend bool has_handlers(const asio_detail::scheduler& s) { return !(s.*Queue).empty(); }
};
template struct queue_reader<&asio_detail::scheduler::op_queue_>;

} // namespace

scheduler::scheduler(const seeds& s, bool print, coro::duration step_cost)
    : start_(coro::time_point(1h))
    , now_(start_)
    , random_(s)
    , picks_(random_.fork(1))
    , step_cost_(step_cost)
    , trace_(print) {}

scheduler::~scheduler() = default;

void scheduler::turn(std::uint64_t number) {
  random_ = seeds(number);
  picks_ = random_.fork(1);
}

std::unique_ptr<coro::loop> scheduler::make_loop(std::string name, std::uint64_t owner) {
  owners_clock& c = clock(owner);
  auto l = std::make_unique<coro::loop>(std::move(name), c, coro::loop::drive::manual);
  runners_.push_back(
      {l.get(), &boost::asio::use_service<asio_detail::scheduler>(l->get_executor().context()), owner, &c});
  return l;
}

void scheduler::release(const coro::loop& l) {
  std::erase_if(runners_, [&](const runner& r) { return r.loop == &l; });
}

void scheduler::sleep(std::uint64_t owner, coro::duration d) {
  owners_clock& c = clock(owner);
  c.sleeps_for = d;
  c.slept_from = now();
  pause(owner, true);
}

void scheduler::pause(std::uint64_t owner, bool paused) {
  if (owners_clock& c = clock(owner); !paused && c.sleeps_for != coro::duration::zero()) {
    c.slept += std::min(now() - c.slept_from, c.sleeps_for); // a crash wakes it early
    c.sleeps_for = {};
  }
  for (runner& r : runners_)
    if (r.owner == owner) r.paused = paused;
}

void scheduler::hold_up(const coro::loop& l, coro::duration length) {
  for (runner& r : runners_) {
    if (r.loop != &l || r.held || r.busy_until > now_) continue;
    r.held = reading{now_, r.clock->now()};
    r.busy_until = now_ + length;
  }
}

void scheduler::at(coro::time_point when, std::function<void()> f) {
  agenda_.push({std::max(when, now_), next_number_++, std::move(f)});
}

std::uint64_t scheduler::owners_clock::boot_us() const {
  const auto us = [](coro::duration d) { return std::chrono::duration_cast<std::chrono::microseconds>(d).count(); };
  if (planted(bug::promise_from_before)) held.reset();
  const coro::time_point at = held ? held->at : time.now();
  const std::int64_t passed = us(at - time.start_) * (1000 + drift) / 1000 + us(jumped);
  return (owner + 1) * 1'000'000'000 + static_cast<std::uint64_t>(passed);
}

bool scheduler::step(coro::time_point limit) {
  ++steps_;
  last_owner_ = 0;
  QUORUMD_INVARIANT(++steps_at_this_time_ < steps_at_once_max, "handlers run on and on while no time passes");
  if (run_agenda()) return true;
  fire_timers();
  if (run_ready()) {
    if (step_cost_ != coro::duration::zero()) {
      now_ += step_cost_;
      steps_at_this_time_ = 0;
    }
    return true;
  }
  const coro::time_point next = next_deadline();
  if (now_ < std::min(next, limit)) steps_at_this_time_ = 0;
  now_ = std::max(now_, std::min(next, limit));
  return next <= limit;
}

bool scheduler::run_agenda() {
  if (agenda_.empty() || agenda_.top().when > now_) return false;
  std::function<void()> f = std::move(const_cast<item&>(agenda_.top()).f); // removed before the queue compares it again
  agenda_.pop();
  f();
  return true;
}

void scheduler::fire_timers() {
  for (const runner& r : runners_) {
    if (r.paused || r.clock->stands()) continue;
    const auto earliest = r.loop->timers().earliest();
    if (!earliest || r.clock->when(*earliest) > now_) continue;
    const std::size_t fired = r.loop->timers().fire_due();
    trace_.event(now_, "timers", r.owner, fired);
  }
}

bool scheduler::run_ready() {
  if (runners_.empty()) return false;
  const std::size_t first = picks_.below(runners_.size());
  for (std::size_t i = 0; i < runners_.size(); ++i) {
    const std::size_t at = first + i - (first + i < runners_.size() ? 0 : runners_.size());
    if (!has_handlers(*runners_[at].queue) || runners_[at].paused || runners_[at].busy_until > now_) continue;
    const std::uint64_t owner = runners_[at].owner;
    runners_[at].clock->held = runners_[at].held;
    const bool ran = runners_[at].loop->run_one_ready();
    runners_[at].held = std::exchange(runners_[at].clock->held, std::nullopt);
    note_work(runners_[at]);
    if (!ran) continue;
    last_owner_ = owner;
    trace_.event(now_, "run", owner, at);
    return true;
  }
  return false;
}

void scheduler::note_work(runner& r) {
  if (worked_ == coro::duration::zero()) return;
  longest_work_ = std::max(longest_work_, worked_);
  r.busy_until = now_ + std::exchange(worked_, coro::duration::zero());
  r.clock->works_until = std::max(r.clock->works_until, r.busy_until);
}

coro::time_point scheduler::earliest_output(std::uint64_t owner) const {
  const auto found = clocks_.find(owner);
  return found == clocks_.end() ? now() : std::max(now(), found->second.works_until);
}

coro::time_point scheduler::next_deadline() const {
  coro::time_point next = agenda_.empty() ? coro::time_point::max() : agenda_.top().when;
  for (const runner& r : runners_) {
    if (r.paused) continue;
    if (r.busy_until > now_) next = std::min(next, r.busy_until);
    if (const auto earliest = r.loop->timers().earliest())
      next = std::min(next, std::max(r.clock->when(*earliest), r.clock->stands_until));
  }
  return next;
}

std::size_t scheduler::drain(std::uint64_t owner, std::size_t handlers_max) {
  std::size_t ran = 0;
  for (bool any = true; any && ran < handlers_max;) {
    any = false;
    for (std::size_t i = 0; i < runners_.size(); ++i) {
      if (runners_[i].owner != owner) continue;
      while (ran < handlers_max && runners_[i].loop->run_one_ready()) {
        note_work(runners_[i]);
        any = true;
        ++ran;
      }
    }
  }
  trace_.event(now_, "drained", owner, ran);
  return ran;
}

} // namespace quorumd::sim
