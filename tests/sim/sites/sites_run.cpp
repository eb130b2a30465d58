#include "tests/sim/sites/sites_run.hpp"

#include "tests/sim/sites/site_clients.hpp"

#include <algorithm>
#include <deque>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds time_of_faults{60};
/// After it, a cluster whose members are all back serves again.
constexpr std::chrono::seconds recovery_most{4};

/// Draws faults of lines, members, clocks and disks.
class site_faults {
 public:
  site_faults(sites_world& w, prng p)
      : world_(w)
      , random_(p)
      , wipes_(random_.below(4) == 0) {}

  void strike() {
    location& l = world_.locations()[random_.below(3)];
    location& site = world_.locations()[1 + random_.below(2)];
    const std::uint64_t drawn = random_.below(100);
    if (drawn < 30) return cut_line(site, random_.between(coro::duration(200ms), coro::duration(15s)));
    if (drawn < 40) return each_pair(site, [this](host_id a, host_id b) { world_.network().cut(a, b); });
    if (drawn < 45) return step_calendar(l);
    if (drawn < 60) return lose_disk();
    if (l.disturbed_until > world_.clock().now()) return;
    const auto leader = std::ranges::find_if(l.members, &machine::leads);
    machine& m = leader != l.members.end() && random_.coin() ? **leader : *l.members[random_.below(l.members.size())];
    const coro::duration length = random_.between(coro::duration(100ms), coro::duration(6s));
    l.disturbed_until = world_.clock().now() + length + recovery_most;
    if (drawn < 72) return restart(m, length, [] {});
    if (drawn < 86) return pause(m, length);
    isolate(l, m, length);
  }

 private:
  template <class F>
  void each_pair(const location& site, F f) {
    for (const machine* a : site.members)
      for (const machine* b : world_.locations().front().members) f(a->host(), b->host());
  }
  void block(host_id from, host_id to, coro::duration length) {
    world_.network().block(from, to);
    world_.clock().after(length, [&net = world_.network(), from, to] { net.unblock(from, to); });
  }
  void cut_line(const location& site, coro::duration length) {
    const std::uint64_t ways = random_.below(4);
    world_.note("the line of " + site.name + " is cut for " + std::to_string(length / 1ms) + " ms");
    each_pair(site, [&](host_id a, host_id b) {
      if (ways != 0) block(a, b, length);
      if (ways != 1) block(b, a, length);
    });
  }
  void step_calendar(location& l) {
    world_.note("the calendar of " + l.name + " is set");
    world_.set_calendar(l, l.calendar - 60s + std::chrono::milliseconds(random_.below(180'000)));
  }
  void restart(machine& m, coro::duration after, std::function<void()> meanwhile) {
    world_.note("n" + std::to_string(m.host()) + " crashes");
    m.crash(random_.coin());
    boot_later(m, after, std::move(meanwhile));
  }
  void boot_later(machine& m, coro::duration after, std::function<void()> meanwhile) {
    world_.clock().after(after, [this, &m, meanwhile = std::move(meanwhile)] {
      if (!m.is_down()) return boot_later(m, 10ms, meanwhile);
      meanwhile();
      m.boot();
    });
  }
  void pause(const machine& m, coro::duration length) {
    world_.note("n" + std::to_string(m.host()) + " pauses");
    world_.clock().pause(m.host(), true);
    world_.clock().after(length, [&clock = world_.clock(), host = m.host()] { clock.pause(host, false); });
  }
  void isolate(const location& l, const machine& m, coro::duration length) {
    world_.note("n" + std::to_string(m.host()) + " loses the other members");
    for (const machine* other : l.members) {
      if (other == &m) continue;
      block(m.host(), other->host(), length);
      block(other->host(), m.host(), length);
    }
  }
  /// The small site is wiped, or its disk is saved and put back later. It may work on unseen after that.
  void lose_disk() {
    location& site = world_.locations()[1];
    machine& m = *site.members.front();
    if (site.disturbed_until > world_.clock().now() || has_lost_) return;
    site.disturbed_until = world_.clock().now() + 1s + recovery_most;
    if (!wipes_ && !saved_)
      return restart(m, 1s, [this, &m, &site] {
        saved_ = m.disk().memory().copy();
        saved_at_ = site.latest;
      });
    has_lost_ = true;
    if (random_.below(4) != 0) cut_line(site, 20s);
    restart(m, 1s, [this, &m, &site] {
      world_.note(wipes_ ? "the disk of a is wiped" : "the disk of a is put back");
      m.disk().wipe();
      if (saved_) m.disk().memory().put_back(*saved_);
      site.latest = saved_at_;
      for (copied_prefix& c : world_.copies()) {
        if (&c.home == &site) c.checker.home_lost(saved_at_, wipes_);
        if (&c.target == &site) c.checker.copy_lost();
      }
    });
  }

  sites_world& world_;
  prng random_;
  const bool wipes_;
  bool has_lost_ = false;
  std::unique_ptr<testing::memory_files> saved_;
  revision saved_at_;
};

void wait_and_check(sites_world& w, coro::duration length) {
  w.until(
      [&] {
        w.check_ages();
        return false;
      },
      length);
}

/// Each check writes one mark, and nothing else may be written.
void expect_rest(sites_world& w) {
  constexpr std::uint64_t checks = 10;
  const location& centre = w.locations().front();
  const revision before = centre.latest;
  wait_and_check(w, checks * sites_check_every);
  const std::uint64_t most = 2 * (checks * 2 + 4); // two copies, whose mode may turn to strained
  if (centre.latest - before > most)
    w.complain("idle links wrote " + std::to_string(centre.latest - before) + " revisions at the centre in ten checks");
}

} // namespace

std::string run_sites(std::uint64_t seed, bool print) {
  prng random = prng(seed).fork(3);
  const bool compacts = random.coin();
  std::optional<site_faults> faults; // outlives the world, whose end may run its timers
  sites_world w(seed, print);
  faults.emplace(w, random.fork(1));
  std::deque<site_clients> clients;
  for (location& l : w.locations()) {
    l.disturbed_until = w.clock().now() + recovery_most;
    clients.emplace_back(w, l, random.fork(10 + clients.size()), compacts);
  }

  const coro::duration pause_most = random.pick(std::array<coro::duration, 3>{2s, 6s, 20s});
  while (w.complaint().empty() && w.clock().elapsed() < time_of_faults) {
    wait_and_check(w, random.between(coro::duration(100ms), pause_most));
    if (w.complaint().empty()) faults->strike();
  }
  wait_and_check(w, 20s); // all faults end
  w.note("the clients rest");
  for (site_clients& c : clients) c.rest();
  w.network().set_weather(nullptr);
  w.until([&] { return std::ranges::all_of(clients, &site_clients::is_idle); }, 20s);
  wait_and_check(w, 5s);
  for (const copied_prefix& c : w.copies())
    if (c.checker.may_stop()) clients.front().reset(c.checker.prefix());

  const auto converged = [&] {
    return std::ranges::all_of(w.copies(),
                               [](const auto& c) { return !c.checker.may_stop() && c.checker.has_converged(); });
  };
  if (!w.until(converged, 60s)) w.complain("the copies have not converged a minute after the last fault");
  if (!w.until([&] { return w.all_good(); }, 120s))
    w.complain("the links are not good two minutes after they converged");
  expect_rest(w);
  return w.complaint();
}

} // namespace quorumd::sim
