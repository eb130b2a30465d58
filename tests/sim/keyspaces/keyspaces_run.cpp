#include "tests/sim/keyspaces/keyspaces_run.hpp"

#include "tests/sim/keyspaces/keyspace_operator.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"
#include "tests/sim/keyspaces/member_operator.hpp"
#include "tests/sim/keyspaces/stream_watcher.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <set>
#include <vector>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr coro::duration time_of_faults = 12s;
constexpr coro::duration fault_most = 2500ms;
/// In a calm run, the flood's deletion takes 300 ms.
constexpr coro::duration quiet_answer_most = 100ms;

plan plan_of_keyspaces(prng p, bool calm) {
  plan o;
  o.nodes = p.pick(std::array<std::uint64_t, 6>{1, 3, 3, 3, 3, 5});
  o.first_witness = o.nodes != 1 && p.below(5) == 0;
  o.group.groups = p.fork(1).between(1, 4);
  o.wal.segment_bytes = 131'072;
  o.wal.reserve_bytes = 65'536;
  o.visit_cost = 100us;
  o.group.slice_cost = 7;
  o.group.answers_held_max = 1h; // so a client always reads its own write at the same member
  o.group.time_interval = 500ms;
  o.group.consistency.every = 1s;
  if (calm) return o;
  o.visit_cost = p.pick(std::array<coro::duration, 3>{1us, 100us, 200us});
  o.group.slice_cost = p.pick(std::array<std::size_t, 3>{3, 7, 64});
  o.network.delay_most = p.pick(std::array<coro::duration, 2>{300us, 5ms});
  o.log_worker.most = p.pick(std::array<coro::duration, 2>{400us, 10ms});
  o.lease_ticks = o.group.raft.election_ticks;
  o.leases_per_mille = p.coin() ? 0 : 1000;
  o.group.leases.checkpoint_interval = p.pick(std::array<coro::duration, 2>{300ms, 60s});
  o.group.snapshots.every_entries = p.between(20, 300);
  o.group.snapshots.trailing_entries = p.below(40);
  o.group.snapshots.trailing_bytes = 0;
  o.group.snapshots.slice_bytes = p.pick(std::array<std::size_t, 2>{4096, 65'536});
  // A further group shares its loop with the streams, and a large slice of slow visits would silence them.
  if (o.group.groups != 1 && o.visit_cost > 1us) o.group.snapshots.slice_bytes = 4096;
  o.group.snapshots.retry_after = 100ms;
  o.group.transfers.delegate = p.coin();
  return o;
}

void boot_later(keyspaces_world& w, keyspaces_member& m, coro::duration after) {
  w.clock().after(after, [&w, &m] {
    if (!w.complaint().empty() || m.is_up() || m.is_retired()) return;
    if (m.is_down()) return m.boot();
    boot_later(w, m, 10ms);
  });
}

/// Hits the leader or a random member, or cuts the power of all.
void strike(keyspaces_world& w, prng& random) {
  const auto leader = std::ranges::find_if(w.members(), &keyspaces_member::leads);
  std::vector<keyspaces_member*> present;
  for (keyspaces_member& each : w.members())
    if (!each.is_retired()) present.push_back(&each);
  keyspaces_member& m = leader != w.members().end() && random.coin() ? *leader : *random.pick(present);
  const coro::duration length = random.between(coro::duration(50ms), fault_most);
  const std::uint64_t drawn = random.below(100);
  const char* const what = drawn < 10   ? " and all others crash"
                           : drawn < 45 ? " crashes"
                           : drawn < 65 ? " pauses"
                                        : " is isolated";
  w.note(name_of(node_id(m.host())) + what + " for " + std::to_string(length / 1ms) + " ms");
  for (keyspaces_member& other : w.members()) {
    const host_id a = m.host();
    const host_id b = other.host();
    if (drawn < 10 || (drawn < 45 && a == b)) {
      other.crash(random.coin());
      boot_later(w, other, length);
    } else if (drawn >= 45 && drawn < 65 && a == b && m.is_up()) {
      w.clock().pause(a, true);
      w.clock().after(length, [&w, a] { w.clock().pause(a, false); });
    } else if (drawn >= 65 && a != b) {
      w.network().block(a, b);
      w.network().block(b, a);
      w.clock().after(length, [&w, a, b] {
        w.network().unblock(a, b);
        w.network().unblock(b, a);
      });
    }
  }
}

/// The keyspace's store at that member; null if the member does not offer the keyspace.
const kv::store* store_at(keyspaces_member& m, std::uint64_t number) {
  if (number == 0) return &m.the_node().the_keyspace().store();
  const auto found = m.the_node().keyspaces().find(keyspace_name(number));
  return found ? &found->host->the_keyspace().store() : nullptr;
}

/// Without clients, all leases and sessions end. Then no member visits a keyspace.
void expect_rest(keyspaces_world& w, std::uint64_t keyspaces) {
  const auto have_ended = [&] {
    for (std::uint64_t n = 0; n <= keyspaces; ++n)
      for (keyspaces_member& m : w.members())
        if (const kv::store* const s = m.is_up() ? store_at(m, n) : nullptr;
            s != nullptr && s->leases().size() + s->sessions().size() != 0)
          return false;
    return true;
  };
  if (!w.until(have_ended, 30s)) return w.complain("the cluster", "a lease or a session does not end");
  const auto visits = [&] {
    std::uint64_t sum = 0;
    for (const node_id id : w.with_data())
      for (const auto& [number, group] : w.member(id).groups()) sum += group->keyspace_totals().visits;
    return sum;
  };
  w.wait(6s); // the last alarms
  if (!w.complaint().empty()) return;
  const std::uint64_t before = visits();
  w.wait(6s);
  if (visits() != before) w.complain("the cluster", "members visit idle keyspaces");
}

/// All groups have the first group's voters, and no member leads two more than another. With a witness, one leads all.
void expect_even_groups(keyspaces_world& w) {
  const auto are_even = [&] {
    const node::group_board::standings groups = w.member(w.with_data().front()).the_node().board().groups();
    if (groups.size() != w.the_plan().group.groups) return false;
    std::map<node_id, int> led;
    for (const node_id id : w.with_data()) led[id] = 0;
    for (const auto& [id, s] : groups) {
      if (s.voters != groups.begin()->second.voters || !s.leader) return false;
      ++led[s.leader];
    }
    const auto [least, most] = std::ranges::minmax(led | std::views::values);
    if (!w.member(w.with_data().front()).the_node().board().members()->witnesses().empty())
      return most == std::ssize(groups);
    return most - least <= 1;
  };
  if (w.the_plan().group.groups != 1 && !w.until(are_even, 120s))
    w.complain("the cluster", "its groups have different voters, or their leaders are not spread");
}

void expect_equal_stores(keyspaces_world& w, std::uint64_t keyspaces) {
  for (std::uint64_t n = 0; n <= keyspaces && w.complaint().empty(); ++n) {
    std::set<std::uint64_t> hashes;
    for (const node_id id : w.with_data()) {
      const kv::store* const s = store_at(w.member(id), n);
      if (s == nullptr) return w.complain(keyspace_name(n), "a member lacks it");
      hashes.insert(s->content_hash());
      if (!s->range({.key = "0", .range_end = ":"})->kvs.empty())
        w.complain(keyspace_name(n), "it holds a part of a snapshot");
    }
    if (hashes.size() != 1) w.complain(keyspace_name(n), "its members differ");
  }
}

} // namespace

std::string run_keyspaces(std::uint64_t seed, bool print) {
  prng random = prng(seed).fork(3);
  const bool calm = seed % 8 == 0;
  const std::uint64_t keyspaces = random.between(calm ? 2 : 1, random.pick(std::array<std::uint64_t, 3>{3, 8, 50}));
  keyspaces_world w(seed, plan_of_keyspaces(random.fork(1), calm), print);
  w.note(std::to_string(w.members().size()) + " members, " + std::to_string(keyspaces) + " keyspaces, " +
         std::to_string(w.the_plan().group.groups) + " groups");
  // The host ends first, because its tasks use these four.
  std::deque<stream_watcher> watchers;
  std::deque<keyspace_user> users;
  std::optional<keyspace_operator> admin;
  std::optional<member_operator> changes;
  client_host host(w, random.fork(2));
  changes.emplace(w, host, random.fork(4));
  admin.emplace(w, host, random.fork(3), keyspaces);
  const auto new_user = [&]() -> keyspace_user& { return users.emplace_back(w, host, random.fork(10 + users.size())); };
  const auto finish = [&](const std::string& what) {
    if (!w.until([&] { return host.is_idle(); }, 60s)) w.complain("the cluster", what + " does not end");
  };

  // Some runs create their first keyspace during faults.
  if (calm || random.below(4) != 0) host.spawn([&] { return admin->create_all(); });
  finish("the first creation");
  const coro::time_point until = w.clock().now() + (calm ? 3s : time_of_faults);
  if (calm) {
    for (int n = 0; n != 3; ++n) host.spawn([&] { return new_user().flood(keyspace_name(1), until); });
    for (const std::uint64_t n : {0U, 2U})
      host.spawn([&] { return new_user().probe(keyspace_name(n), quiet_answer_most, until); });
  } else {
    host.spawn([&] { return admin->work(until); });
    if (random.fork(5).coin()) host.spawn([&] { return changes->work(until); });
    for (std::uint64_t n = random.between(3, 10); n != 0; --n)
      host.spawn([&] { return new_user().wander(keyspaces, until); });
    for (std::uint64_t n = 0; n <= std::min<std::uint64_t>(keyspaces, 4); ++n)
      host.spawn([&] { return watchers.emplace_back(w, host, keyspace_name(n)).watch(until); });
    const coro::duration pause_most = random.pick(std::array<coro::duration, 2>{1500ms, 4s});
    // The last fault meets idle keyspaces.
    while (w.complaint().empty() && w.clock().now() < until) {
      w.wait(random.between(coro::duration(100ms), pause_most));
      strike(w, random);
    }
    w.wait(fault_most + 5s);
  }
  finish("a request");
  if (!w.complaint().empty()) return w.complaint();
  if (!w.member(w.with_data().front()).the_node().board().groups().empty()) expect_even_groups(w);
  expect_rest(w, keyspaces);

  host.spawn([&] { return admin->create_all(); });
  finish("the last creation");
  if (!w.complaint().empty()) return w.complaint();
  w.wait(4s); // the loaded leases end
  for (std::uint64_t n = 0; n <= keyspaces; ++n) {
    host.spawn([&] { return new_user().probe(keyspace_name(n), 3s, {}); });
    w.wait(5ms); // a listener's backlog is short
  }
  finish("a last request");
  w.wait(1s);
  expect_even_groups(w);
  expect_equal_stores(w, keyspaces);
  w.check_reads();
  return w.complaint();
}

} // namespace quorumd::sim
