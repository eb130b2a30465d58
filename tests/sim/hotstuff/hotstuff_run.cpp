#include "tests/sim/hotstuff/hotstuff_run.hpp"

#include "tests/sim/hotstuff/liar.hpp"
#include "tests/sim/hotstuff/member_clients.hpp"

#include <algorithm>
#include <deque>
#include <functional>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds time_of_faults{25};
/// Timeouts grow to ten seconds, and the liar may lead a view first.
constexpr std::chrono::seconds recovery_most{90};

/// The members, their operators, and the faults of their machines and lines.
class hotstuff_world {
 public:
  hotstuff_world(hotstuff_stage& s, prng p)
      : stage_(s)
      , random_(p)
      , change_at_(s.clock.now() + random_.between(coro::duration(1s), coro::duration(time_of_faults))) {
    for (const member_plan& m : s.plan.members) {
      chartered_machine& made = machines_.emplace_back(s, m);
      boot_at_.push_back(m.joins ? change_at_ + random_.between(coro::duration(0s), coro::duration(4s)) - 2s
                                 : coro::time_point());
      set_calendar(m);
      if (m.lies) liar_.emplace(s, made, p.fork(1));
    }
  }
  ~hotstuff_world() {
    stage_.found.mute();
    while (!std::ranges::all_of(machines_, &chartered_machine::is_down)) {
      for (chartered_machine& m : machines_) m.crash(true);
      step(stage_.clock.now() + 1s);
    }
  }

  /// Runs until the condition holds. False if the time is up, or after a complaint.
  bool until(const std::function<bool()>& condition, coro::duration at_most) {
    const coro::time_point limit = stage_.clock.now() + at_most;
    while (!stage_.found.failed() && stage_.clock.now() < limit) {
      if (condition()) return true;
      operate();
      const coro::time_point next_look = std::min(limit, stage_.clock.now() + 50ms);
      while (!stage_.found.failed() && step(next_look)) {
      }
    }
    return false;
  }

  void strike() {
    chartered_machine& m = draw_machine();
    const coro::duration length = random_.between(coro::duration(50ms), random_.coin() ? coro::duration(1s) : 6s);
    const std::uint64_t drawn = random_.below(100);
    if (drawn < 25) return crash(m, length);
    if (drawn < 40) return m.crash_in(random_.between(1, 12));
    if (drawn < 48)
      return (void)std::ranges::for_each(machines_, [&](chartered_machine& each) { crash(each, length / 4); });
    if (drawn < 58) return pause(m.member(), length);
    if (drawn < 68) return set_calendar(m.member());
    if (drawn < 76) return stage_.network.cut(m.member().host, draw_machine().member().host);
    partition(m.member(), length);
  }

  void heal() {
    stage_.found.note("the faults end");
    stage_.network.unblock_all();
    for (chartered_machine& m : machines_) m.disk().calm();
  }

  /// Whether the last charter is in force at every correct member that it names.
  [[nodiscard]] bool has_last_charter() const {
    return !stage_.plan.next || std::ranges::all_of(machines_, [](const chartered_machine& m) {
      return m.member().lies || m.member().leaves || has_changed(m);
    });
  }

  /// A member that has missed a removal may lack the weight that vouches for a snapshot. Its operator must help.
  void supply_charter() {
    if (std::ranges::none_of(stage_.plan.members, &member_plan::leaves) || std::ranges::none_of(machines_, has_changed))
      return;
    for (chartered_machine& m : machines_) {
      if (has_changed(m) || m.member().leaves) continue;
      stage_.found.note(m.member().name() + " gets the new charter from its operator");
      m.supply(*stage_.plan.next);
      crash(m, 100ms);
    }
  }

 private:
  static bool has_changed(const chartered_machine& m) {
    return m.driver() != nullptr && m.driver()->book().in_force()->serial == 2;
  }

  bool step(coro::time_point limit) {
    const bool stepped = stage_.clock.step(limit);
    for (chartered_machine& m : machines_) m.after_step();
    return stepped;
  }

  /// Starts the machines whose time has come, and approves the next charter once a second until it is in force.
  void operate() {
    const coro::time_point now = stage_.clock.now();
    for (chartered_machine& m : machines_)
      if (now >= boot_at_[m.member().host - 1]) m.boot();
    if (!stage_.plan.next || now < change_at_) return;
    change_at_ = now + 1s;
    const hotstuff::bytes next = ledger::encode(*stage_.plan.next);
    const client::charter_request r{{reinterpret_cast<const char*>(next.data()), next.size()}};
    for (chartered_machine& m : machines_) {
      if (m.driver() == nullptr || has_changed(m) || m.driver()->book().approval_of(m.member().id())) continue;
      m.the_node().call([r, now](node::keyspace& k) {
        k.cluster().ask_charter(r, {}, now + 1s, [](const node::charter_answer&) {});
      });
    }
  }

  /// Prefers the leader.
  chartered_machine& draw_machine() {
    chartered_machine& m = machines_[random_.below(machines_.size())];
    if (m.driver() == nullptr || random_.below(3) != 0) return m;
    return machines_[stage_.plan.find(m.driver()->core()->leader())->host - 1];
  }

  void crash(chartered_machine& m, coro::duration length) {
    if (!m.is_up()) return;
    m.crash(random_.coin());
    boot_at_[m.member().host - 1] = stage_.clock.now() + random_.between(length / 2, length);
  }

  void pause(const member_plan& m, coro::duration length) {
    if (!machines_[m.host - 1].is_up()) return;
    stage_.found.note(m.name() + " pauses for " + std::to_string(length / 1ms) + " ms");
    stage_.clock.pause(m.host, true);
    stage_.clock.after(length, [&clock = stage_.clock, host = m.host] { clock.pause(host, false); });
  }

  void set_calendar(const member_plan& m) {
    const auto skew_ms = static_cast<std::uint64_t>(stage_.plan.skew.count());
    stage_.clock.set_calendar(m.host, stage_.plan.calendar + std::chrono::milliseconds(random_.between(0, skew_ms)));
  }

  /// Splits the members in two. The liar may reach both sides, and one direction may still work.
  void partition(const member_plan& first, coro::duration length) {
    const std::uint64_t side = (random_.coin() ? random_.next() : 0) | std::uint64_t{1} << first.host;
    const std::uint64_t ways = random_.below(6);
    const bool spares_liar = random_.coin();
    std::string names;
    for (const member_plan& a : stage_.plan.members) {
      if ((side >> a.host & 1U) == 0) continue;
      names += a.name() + " ";
      for (const member_plan& b : stage_.plan.members) {
        if ((side >> b.host & 1U) != 0 || (spares_liar && (a.lies || b.lies))) continue;
        if (ways != 0) block(a.host, b.host, length);
        if (ways != 1) block(b.host, a.host, length);
      }
    }
    stage_.found.note(names + "cut off for " + std::to_string(length / 1ms) + " ms");
  }

  void block(host_id from, host_id to, coro::duration length) {
    stage_.network.block(from, to);
    stage_.clock.after(length, [&net = stage_.network, from, to] { net.unblock(from, to); });
  }

  hotstuff_stage& stage_;
  prng random_;
  coro::time_point change_at_;
  std::deque<chartered_machine> machines_;
  std::vector<coro::time_point> boot_at_;
  std::optional<liar> liar_;
};

} // namespace

std::string run_hotstuff(std::uint64_t seed, bool print) {
  prng random = prng(seed).fork(2);
  hotstuff_stage stage(seed, print);
  stage.found.note(stage.plan.describe());
  hotstuff_world world(stage, random.fork(1));
  std::deque<member_clients> clients;
  for (const member_plan& m : stage.plan.members)
    if (!m.lies) clients.emplace_back(stage, m, random.fork(10 + m.host));

  const auto never = [] { return false; };
  const coro::duration pause_most = random.pick(std::array<coro::duration, 3>{1s, 4s, 10s});
  while (!stage.found.failed() && stage.clock.elapsed() < time_of_faults) {
    world.until(never, random.between(coro::duration(50ms), pause_most));
    if (!stage.found.failed()) world.strike();
  }
  world.heal();
  const auto has_charter = [&] { return world.has_last_charter(); };
  for (coro::duration waited{}; waited < recovery_most && !world.until(has_charter, 15s); waited += 15s)
    if (!stage.found.failed()) world.supply_charter();
  if (!has_charter()) stage.found.complain("the approved charter is not in force long after the last fault");

  const coro::time_point healed = stage.clock.now();
  for (const member_clients& c : clients) {
    if (!c.member().leaves && !world.until([&] { return c.is_served(healed); }, recovery_most))
      stage.found.complain(c.member().name() + " does not serve its clients long after the last fault");
  }
  if (!stage.found.failed()) stage.record.check_history();
  stage.found.note(stage.states.summary() + "; all members served within " +
                   std::to_string((stage.clock.now() - healed) / 1ms) + " ms");
  return stage.found.complaint();
}

} // namespace quorumd::sim
