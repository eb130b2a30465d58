#include "tests/sim/hotstuff/charter_change.hpp"

#include <algorithm>
#include <functional>

namespace quorumd::sim {

using namespace std::chrono_literals;

void charter_change::start(coro::time_point until) {
  prng random = clock_.random().fork(7);
  const coro::time_point at = clock_.now() + random.between(coro::duration(), until - clock_.now());
  clock_.at(at, [this] { approve(); });
  clock_.at(until + 15s, [this] { supply(); });
  if (!plan_.members.back().joins) return;
  clock_.at(at - 2s + random.between(coro::duration(), coro::duration(4s)), [this] {
    machine& m = cluster_.machine_of(plan_.members.back().machine_id());
    m.charter = &next_;
    m.outside = false;
    cluster_.come_back(m.id);
  });
}

bool charter_change::has_changed(const member_plan& m) const {
  const node::core_driver* const driver = driver_of(cluster_.machine_of(m.machine_id()));
  return driver != nullptr && driver->book().in_force()->serial == next_.serial;
}

/// Once a second, until the charter is in force.
void charter_change::approve() {
  if (is_over_) return;
  clock_.after(1s, [this] { approve(); });
  const hotstuff::bytes next = ledger::encode(next_);
  const client::charter_request r{{reinterpret_cast<const char*>(next.data()), next.size()}};
  for (const member_plan& m : plan_.members) {
    const node::core_driver* const driver = driver_of(cluster_.machine_of(m.machine_id()));
    if (driver == nullptr || has_changed(m) || driver->book().approval_of(m.id())) continue;
    cluster_.the_node(m.machine_id()).call([r](node::keyspace& k) {
      k.cluster().administration().charter->ask_charter(r, {}, k.now() + 1s, [](const node::charter_answer&) {});
    });
  }
}

/// A member that has missed a removal may lack the weight that vouches for a snapshot. Its operator must help.
void charter_change::supply() {
  if (is_over_ || std::ranges::none_of(plan_.members, &member_plan::leaves)) return;
  clock_.after(15s, [this] { supply(); });
  if (std::ranges::none_of(plan_.members, std::bind_front(&charter_change::has_changed, this))) return;
  for (const member_plan& m : plan_.members)
    if (!has_changed(m) && !m.leaves && std::exchange(cluster_.machine_of(m.machine_id()).charter, &next_) == nullptr)
      cluster_.crash(m.machine_id(), false, 100ms, "it gets the new charter from its operator");
}

void charter_change::finish() {
  const auto is_done = [this](const member_plan& m) { return m.lies || m.leaves || has_changed(m); };
  if (!host_.until([&] { return std::ranges::all_of(plan_.members, is_done); },
                   cluster_.the_plan().view_changes_most()))
    cluster_.complain("the approved charter is not in force long after the last fault");
  ++cluster_.counts()[counter::charters];
  is_over_ = true;
}

} // namespace quorumd::sim
