#include "tests/sim/timing/weather.hpp"

#include <algorithm>
#include <cmath>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr coro::duration satellite_slot = 15s;
constexpr std::uint64_t rare_in_good_hours = 50; // one episode of this many remains

coro::duration drawn_between(prng& p, coro::duration low, coro::duration high) {
  return p.between(low, high);
}

coro::duration exponential(prng& p, coro::duration mean) {
  const double uniform = static_cast<double>(p.between(1, 1'000'000)) / 1e6;
  // Whole microseconds hide the last bits of the logarithm, which may differ between machines.
  return std::chrono::microseconds(std::llround(-std::log(uniform) * static_cast<double>(mean / 1us)));
}

} // namespace

weather::weather(weather_options o, std::uint64_t hosts, prng p)
    : options_(o)
    , random_(p.fork(0))
    , between_(drawn_between(p, 60s, 180s))
    , bad_from_(drawn_between(p, 0h, 24h))
    , bad_for_(drawn_between(p, 4h, 12h)) {
  if (o.kind == climate::bursts) {
    delay_ = drawn_between(p, 2ms, 8ms);
    loss_per_100k_ = 50;
    between_ = drawn_between(p, 20s, 60s);
    length_ = drawn_between(p, 100ms, 250ms);
  } else if (o.kind == climate::satellite) {
    delay_ = drawn_between(p, 10ms, 15ms);
    loss_per_100k_ = 100;
    length_ = drawn_between(p, 200ms, 400ms);
  } else if (o.kind == climate::radio) {
    delay_ = drawn_between(p, 10ms, 20ms);
    length_ = drawn_between(p, 200ms, 500ms);
  } else if (o.kind == climate::starved) {
    length_ = drawn_between(p, 300ms, 800ms);
  }
  jitter_ = delay_ / 4 + 100us;
  for (std::uint64_t h = 1; h <= hosts; ++h) links_.push_back({.random = p.fork(h)});
}

const spell* weather::course::next(coro::duration now) {
  while (near != 0 && spells[near - 1].end > now) --near;
  while (near != spells.size() && spells[near].end <= now) ++near;
  return near == spells.size() ? nullptr : &spells[near];
}

const spell* weather::course::at(coro::duration now) {
  const spell* const s = next(now);
  return s != nullptr && s->begin <= now ? s : nullptr;
}

void weather::draw_episode(link& l) {
  prng& p = l.random;
  const bool periodic = options_.kind == climate::satellite;
  const bool first = l.drawn_to == 0s;
  const coro::duration slot = satellite_slot / options_.haste;
  coro::duration at = l.drawn_to + (periodic ? (first ? drawn_between(p, 1ms, slot) : 0s)
                                             : 1ms + exponential(p, between_ / options_.haste));
  l.drawn_to = at;
  const bool bad_hour = !options_.daily || (at + 24h - bad_from_) % 24h < bad_for_;
  if (!periodic && !bad_hour && p.below(rare_in_good_hours) != 0) return;
  const auto add = [&at](course& c, coro::duration length, std::uint64_t loss_per_mille = 0) {
    c.spells.push_back({.begin = at, .end = at + length, .loss_per_mille = loss_per_mille});
    at += length;
  };
  switch (options_.kind) {
  case climate::calm:
    break;
  case climate::bursts:
    add(l.gaps, exponential(p, length_), 800);
    break;
  case climate::satellite:
    l.swells.spells.push_back({.begin = at, .end = at + slot, .delay = drawn_between(p, 0ms, 10ms)});
    add(l.gaps, bad_hour && p.below(10) == 0 ? drawn_between(p, 100ms, length_) : drawn_between(p, 10ms, 60ms), 1000);
    at = l.swells.spells.back().end;
    break;
  case climate::radio: {
    const coro::duration end = at + drawn_between(p, 5s, 15s);
    l.swells.spells.push_back({.begin = at, .end = end, .delay = drawn_between(p, 100ms, 600ms)});
    for (at += exponential(p, 3s); at + length_ < end; at += exponential(p, 3s))
      add(l.gaps, drawn_between(p, 30ms, length_));
    at = end;
    break;
  }
  case climate::starved: // a control group's throttling, and sometimes a hypervisor's pause
    for (std::uint64_t n = p.between(5, 20); n != 0; --n, at += 20ms) add(l.machine, drawn_between(p, 20ms, 80ms));
    if (p.coin()) add(l.machine, drawn_between(p, 100ms, length_));
    break;
  case climate::disk:
    add(l.machine, drawn_between(p, 1s, 5s));
    break;
  case climate::narrow:
    add(l.machine, 20s);
    break;
  }
  l.drawn_to = at;
}

weather::link& weather::drawn(std::uint64_t host, coro::duration now) {
  link& l = links_[host - 1];
  while (l.drawn_to <= now) draw_episode(l);
  return l;
}

weather::passage weather::pass(std::uint64_t host, coro::duration now) {
  link& l = drawn(host, now);
  passage p{.takes = delay_ + drawn_between(random_, 0s, jitter_),
            .lost = loss_per_100k_ != 0 && random_.below(100'000) < loss_per_100k_};
  if (const spell* const swell = l.swells.at(now)) {
    // A buffer fills and empties gradually.
    const coro::duration from_edge = std::min(now - swell->begin, swell->end - now);
    p.takes += options_.kind == climate::radio ? std::min(swell->delay, from_edge / 4) : swell->delay;
  }
  if (const spell* const gap = l.gaps.at(now)) {
    if (gap->loss_per_mille == 0) p.takes += gap->end - now;
    p.lost = p.lost || random_.per_mille(gap->loss_per_mille);
  }
  return p;
}

coro::duration weather::deliver(std::uint64_t from, std::uint64_t to, coro::duration now, bool first_segment) {
  if (from > links_.size() || to > links_.size()) return 0s; // a client
  const coro::duration round_trip = 4 * delay_;
  coro::duration waited{};
  for (int losses = 0;; ++losses) {
    const passage out = pass(from, now + waited);
    const passage in = pass(to, now + waited);
    if (!out.lost && !in.lost) return waited + out.takes + in.takes;
    if (first_segment)
      waited += 1s * (1 << std::min(losses, 6));
    else
      waited += losses == 0 ? 2 * round_trip + 10ms : (round_trip + 200ms) * (1 << std::min(losses - 1, 6));
  }
}

coro::duration weather::transit(std::uint64_t from, std::uint64_t to, coro::duration now) {
  return deliver(from, to, now, false);
}

coro::duration weather::dial(std::uint64_t from, std::uint64_t to, coro::duration now) {
  return deliver(from, to, now, true);
}

spell weather::machine_trouble(std::uint64_t host, coro::duration now) {
  if (options_.kind < climate::starved) return {.begin = coro::duration::max(), .end = coro::duration::max()};
  link& l = links_[host - 1];
  while (l.machine.next(now) == nullptr) draw_episode(l);
  return *l.machine.next(now);
}

} // namespace quorumd::sim
