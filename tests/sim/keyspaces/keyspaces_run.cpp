#include "tests/sim/keyspaces/keyspaces_run.hpp"

#include "tests/sim/keyspaces/keyspace_operator.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"
#include "tests/sim/keyspaces/stream_watcher.hpp"

#include <algorithm>
#include <array>
#include <set>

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
  o.group.snapshots.retry_after = 100ms;
  o.group.transfers.delegate = p.coin();
  return o;
}

void boot_later(keyspaces_world& w, keyspaces_member& m, coro::duration after) {
  w.clock().after(after, [&w, &m] {
    if (!w.complaint().empty() || m.is_up()) return;
    if (m.is_down()) return m.boot();
    boot_later(w, m, 10ms);
  });
}

/// Hits the leader or a random member, or cuts the power of all.
void strike(keyspaces_world& w, prng& random) {
  const auto leader = std::ranges::find_if(w.members(), &keyspaces_member::leads);
  keyspaces_member& m =
      leader != w.members().end() && random.coin() ? *leader : w.members()[random.below(w.members().size())];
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
    for (keyspaces_member& m : w.members()) sum += m.the_node().the_group().keyspace_totals().visits;
    return sum;
  };
  w.wait(6s); // the last alarms
  if (!w.complaint().empty()) return;
  const std::uint64_t before = visits();
  w.wait(6s);
  if (visits() != before) w.complain("the cluster", "members visit idle keyspaces");
}

void expect_equal_stores(keyspaces_world& w, std::uint64_t keyspaces) {
  for (std::uint64_t n = 0; n <= keyspaces && w.complaint().empty(); ++n) {
    std::set<std::uint64_t> hashes;
    for (std::uint64_t i = 0; i != w.with_data(); ++i) {
      const kv::store* const s = store_at(w.members()[i], n);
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
  w.note(std::to_string(w.members().size()) + " members, " + std::to_string(keyspaces) + " keyspaces");
  // The host ends first, because its tasks use these three.
  std::deque<stream_watcher> watchers;
  std::deque<keyspace_user> users;
  std::optional<keyspace_operator> admin;
  client_host host(w, random.fork(2));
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
  expect_rest(w, keyspaces);

  host.spawn([&] { return admin->create_all(); });
  finish("the last creation");
  w.wait(4s); // the loaded leases end
  for (std::uint64_t n = 0; n <= keyspaces; ++n) host.spawn([&] { return new_user().probe(keyspace_name(n), 3s, {}); });
  finish("a last request");
  w.wait(1s);
  expect_equal_stores(w, keyspaces);
  w.check_reads();
  return w.complaint();
}

} // namespace quorumd::sim
