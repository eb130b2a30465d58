#include "daemon/node/keyspace/keyspace_scheduler.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {

using namespace std::chrono_literals;

constexpr coro::duration applying_max = 500us; ///< between two looks at the ordering and at `default`
// Periodic work: while a keyspace takes part, after it was used, and while only something in it ends by the clock.
constexpr coro::duration upkeep_when_active = 50ms;
constexpr coro::duration upkeep_after_use = 250ms;
constexpr coro::duration upkeep_at_rest = 5s;

/// Many alarms then need only one turn.
coro::time_point rounded_up(coro::time_point t) {
  return t + (upkeep_after_use - t.time_since_epoch() % upkeep_after_use);
}

} // namespace

void keyspace_scheduler::activate(tenant& t) {
  t.turns().woken = true;
  if (!std::exchange(t.turns().active, true)) active_.push_back(&t);
}

void keyspace_scheduler::wake(tenant& t) {
  t.turns().used = true;
  activate(t);
}

void keyspace_scheduler::wake_applier(tenant& t) {
  wake(t);
  if (!std::exchange(t.turns().applying, true)) applying_.push_back(&t);
}

void keyspace_scheduler::set_alarm(tenant& t, coro::time_point at) {
  const coro::time_point before = std::exchange(t.turns().alarm, at);
  if (before != coro::time_point::max()) alarms_.erase({before, t.keyspace_id()});
  if (at != coro::time_point::max()) alarms_.emplace(std::pair(at, t.keyspace_id()), &t);
}

void keyspace_scheduler::ask_ordering() {
  const coro::time_point now = context_.turn.loop.now();
  while (due() <= now) {
    tenant& t = *alarms_.begin()->second;
    set_alarm(t, coro::time_point::max());
    activate(t);
  }
  // NOLINTNEXTLINE(modernize-loop-convert): the work may wake further ones
  for (std::size_t i = 0; i < active_.size(); ++i) {
    tenant& t = *active_[i];
    ++visits_;
    t.turns().woken = false;
    t.the_keyspace().follow_log();
    t.the_keyspace().ask_ordering();
    if (now - t.turns().maintained >= upkeep_when_active) maintain(t, now);
  }
}

void keyspace_scheduler::maintain(tenant& t, coro::time_point now) {
  const coro::duration every = std::min(now - std::exchange(t.turns().maintained, now), upkeep_at_rest);
  t.turns().used = t.the_keyspace().size() != 0; // those requests are not served yet
  t.the_keyspace().maintain();
  t.the_keyspace().maintain_as_leader(every);
  (void)t.recent_work();
}

bool keyspace_scheduler::apply_some() {
  const coro::time_point until = context_.turn.loop.now() + applying_max;
  const log_index saved = context_.of_default.state().saved_commit();
  bool worked = false;
  for (std::size_t left = applying_.size(); left != 0 && !(worked && context_.turn.loop.now() >= until); --left) {
    tenant& t = *applying_.front();
    applying_.pop_front();
    applier& state = t.the_keyspace().state_to_change();
    state.commit_saved(saved);
    if (t.the_keyspace().apply_some()) {
      worked = true;
      wake(t);
    }
    t.turns().applying = !state.drained() || !state.idle();
    if (t.turns().applying) applying_.push_back(&t);
  }
  return worked;
}

void keyspace_scheduler::serve(coro::duration budget) {
  const coro::time_point begun = context_.turn.loop.now();
  const coro::duration share = budget / static_cast<std::int64_t>(active_.size() + 1);
  for (std::size_t left = active_.size(); left != 0; --left) {
    const coro::time_point now = context_.turn.loop.now();
    if (now - begun >= budget) return context_.turn.wake.set();
    tenant& t = *active_.front();
    keyspace& k = t.the_keyspace();
    k.follow_log();
    k.serve(share);
    active_.pop_front();
    // One that was woken after ask_ordering() may have leases or reads for the next one.
    if (t.turns().woken || t.turns().applying || k.has_work())
      active_.push_back(&t);
    else
      let_sleep(t, now);
    if (k.due() < t.turns().alarm) set_alarm(t, k.due());
  }
}

void keyspace_scheduler::let_sleep(tenant& t, coro::time_point now) {
  t.turns().active = false;
  if (!t.turns().used && !t.the_keyspace().needs_upkeep()) return;
  const coro::time_point at = rounded_up(now + (t.turns().used ? upkeep_when_active : upkeep_at_rest));
  if (at < t.turns().alarm) set_alarm(t, at);
}

std::size_t keyspace_scheduler::size() const {
  std::size_t all = 0;
  each_active([&](const keyspace& k) { all += k.size(); });
  return all;
}

std::size_t keyspace_scheduler::finishing() const {
  std::size_t all = 0;
  each_active([&](const keyspace& k) { all += k.finishing(); });
  return all;
}

} // namespace quorumd::node
