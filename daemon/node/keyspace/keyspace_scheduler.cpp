#include "daemon/node/keyspace/keyspace_scheduler.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {

using namespace std::chrono_literals;

constexpr coro::duration applying_max = 500us; ///< between two looks at the ordering and at the resident keyspace
// Periodic work: while a keyspace takes part, after it was used, and while only something in it ends by the clock.
constexpr coro::duration upkeep_when_active = 50ms;
constexpr coro::duration upkeep_after_use = 250ms;
constexpr coro::duration upkeep_at_rest = 5s;

/// Many alarms then need only one turn.
coro::time_point rounded_up(coro::time_point t) {
  return t + (upkeep_after_use - t.time_since_epoch() % upkeep_after_use);
}

/// Visits the resident keyspace, and then others for that long. These go to the end of the line, or out of it if
/// `leaves` says so. A visit may add to the line. False: the time was not enough for all.
template <class Visit, class Leaves>
bool take_turns(std::vector<keyspace*>& line, const coro::loop& loop, coro::duration time, Visit visit, Leaves leaves) {
  visit(*line.front());
  const std::size_t count = line.size();
  if (count == 1) return true;
  const coro::time_point until = loop.now() + time;
  std::size_t next = 1;
  do visit(*line[next++]);
  while (next != count && loop.now() < until);
  const auto visited = std::rotate(line.begin() + 1, line.begin() + static_cast<std::ptrdiff_t>(next), line.end());
  line.erase(std::remove_if(visited, line.end(), leaves), line.end());
  return next == count;
}

} // namespace

void keyspace_scheduler::activate(keyspace& k) {
  k.turns().woken = true;
  if (!std::exchange(k.turns().active, true)) active_.push_back(&k);
}

void keyspace_scheduler::wake(keyspace& k) {
  k.turns().used = true;
  activate(k);
}

void keyspace_scheduler::wake_applier(keyspace& k) {
  wake(k);
  if (!std::exchange(k.turns().applying, true)) applying_.push_back(&k);
}

void keyspace_scheduler::set_alarm(keyspace& k, coro::time_point at) {
  const coro::time_point before = std::exchange(k.turns().alarm, at);
  if (before != coro::time_point::max()) alarms_.erase({before, k.id()});
  if (at != coro::time_point::max()) alarms_.emplace(std::pair(at, k.id()), &k);
}

bool keyspace_scheduler::ask_ordering(std::uint64_t round) {
  const coro::time_point now = context_.loop.now();
  while (!alarms_.empty() && alarms_.begin()->first.first <= now) {
    keyspace& k = *alarms_.begin()->second;
    forget(k);
    activate(k);
  }
  bool has_reads = false;
  each_active([&](keyspace& k) {
    keyspace::schedule& its = k.turns();
    its.woken = false;
    k.follow_log();
    if (k.ask_ordering(round)) has_reads = true;
    if (now - its.maintained < upkeep_when_active) return;
    its.used = k.size() != 0; // those requests are not served yet
    k.maintain(std::min(now - std::exchange(its.maintained, now), upkeep_at_rest));
  });
  visits_ += active_.size() - 1;
  return has_reads;
}

bool keyspace_scheduler::can_apply(log_index saved) {
  return std::ranges::any_of(applying_, [this, saved](keyspace* k) {
    applier& state = k->state_to_change();
    state.commit_saved(saved);
    return !state.idle() || (k != applying_.front() && state.drained()); // a drained one has yet to leave the line
  });
}

void keyspace_scheduler::apply_some(log_index saved) {
  const auto apply = [this, saved](keyspace& k) {
    k.state_to_change().commit_saved(saved);
    if (k.apply_some()) wake(k);
  };
  take_turns(applying_, context_.loop, applying_max, apply, [](keyspace* k) {
    k->turns().applying = !k->state().drained() || !k->state().idle();
    return !k->turns().applying;
  });
}

/// The others share half of the time.
void keyspace_scheduler::serve(coro::duration budget) {
  const coro::duration share = budget / 2 / std::ssize(active_);
  coro::duration next = active_.size() == 1 ? budget : budget / 2;
  const auto serve_one = [&](keyspace& k) {
    k.follow_log();
    k.serve(std::exchange(next, share));
  };
  if (!take_turns(active_, context_.loop, budget / 2, serve_one, [this](keyspace* k) { return try_sleep(*k); }))
    context_.wake.set();
}

bool keyspace_scheduler::try_sleep(keyspace& k) {
  keyspace::schedule& its = k.turns();
  // One that was woken after ask_ordering() may have leases or reads for the next one.
  if (its.woken || its.applying || k.has_work()) return false;
  its.active = false;
  coro::time_point at = k.due();
  if (its.used || k.needs_upkeep())
    at = std::min(at, rounded_up(k.now() + (its.used ? upkeep_when_active : upkeep_at_rest)));
  if (at < its.alarm) set_alarm(k, at);
  return true;
}

coro::time_point keyspace_scheduler::due() const {
  coro::time_point first = alarms_.empty() ? coro::time_point::max() : alarms_.begin()->first.first;
  each_active([&first](const keyspace& k) { first = std::min(first, k.due()); });
  return first;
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
