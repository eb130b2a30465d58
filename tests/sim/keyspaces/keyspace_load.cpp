#include "tests/sim/keyspaces/keyspace_load.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <set>

namespace quorumd::sim {

using namespace std::chrono_literals;

keyspace_load::keyspace_load(client_host& h, keyspace_records& r)
    : host_(h)
    , cluster_(h.nodes())
    , plan_(cluster_.the_plan())
    , records_(r)
    , random_(h.clock().random().fork(3001))
    , operator_(r, h, random_.fork(1), plan_.load.keyspaces) {}

keyspace_user& keyspace_load::new_user() {
  return users_.emplace_back(records_, host_, random_.fork(10 + users_.size()));
}

coro::task<void> keyspace_load::operate(bool creates_first, coro::time_point until) {
  if (creates_first) co_await operator_.create_all();
  co_await operator_.work(until);
}

void keyspace_load::start(coro::time_point until) {
  host_.spawn([&] { return operate(random_.below(4) != 0, until); });
  for (std::uint64_t n = random_.between(3, 8); n != 0; --n) {
    const coro::duration think_most = random_.pick(std::array<coro::duration, 3>{10ms, 40ms, 200ms});
    host_.spawn([&] { return new_user().wander(plan_.load.keyspaces, think_most, until); });
  }
  for (std::uint64_t n = 1; n <= std::min<std::uint64_t>(plan_.load.keyspaces, 4); ++n)
    host_.spawn([&] { return watchers_.emplace_back(records_, host_, keyspace_name(n)).watch(until); });
}

void keyspace_load::flood() {
  constexpr coro::duration quiet_answer_most = 100ms; // the flood's deletion takes 300 ms
  host_.spawn([&] { return operator_.create_all(); });
  if (!host_.finish("the creation of keyspaces")) return;
  const coro::time_point until = host_.clock().now() + plan_.trouble;
  for (int n = 0; n != 3; ++n) host_.spawn([&] { return new_user().flood(keyspace_name(1), until); });
  for (const std::uint64_t n : {0U, 2U})
    host_.spawn([&] { return new_user().probe(keyspace_name(n), quiet_answer_most, until); });
  host_.finish("the flood");
}

void keyspace_load::expect_service() {
  host_.spawn([&] { return operator_.create_all(); });
  if (!host_.finish("the creation of keyspaces")) return;
  expect_rest();
  for (std::uint64_t n = 1; n <= plan_.load.keyspaces; ++n) {
    host_.spawn([&] {
      return new_user().probe(keyspace_name(n), 3s + 10 * (plan_.log_worker.most + plan_.network.delay_most), {});
    });
    if (!host_.finish("a last request")) return;
  }
  host_.complain("a keyspace", records_.check_reads());
}

void keyspace_load::expect_rest() {
  const coro::duration syncs = 40 * plan_.log_worker.most;
  if (!host_.until([this] { return are_leaders_placed(); }, 120s))
    return cluster_.complain("the groups have different voters, or their leaders are not where they should be");
  if (!host_.until([this] { return cluster_.why_not_settled().empty() && have_leases_ended(); }, 60s + syncs))
    return cluster_.complain("a lease or a session in a keyspace does not end. " + cluster_.why_not_settled());
  expect_equal_stores();
  const auto sum_of_terms = [this] {
    std::uint64_t sum = 0;
    for (const node_id id : cluster_.with_data())
      for (const replica& r : replicas_of(cluster_.the_node(id))) sum += r.core.soft().term.value();
    return sum;
  };
  if (!cluster_.wrong().empty()) return;
  // A new leader visits all keyspaces. With slow disks, a leader that was just placed may yield to a faster one.
  for (int attempt = 0; attempt != 3; ++attempt) {
    const std::uint64_t terms = sum_of_terms();
    host_.wait(6s); // the last alarms
    if (!cluster_.wrong().empty()) return;
    const std::uint64_t before = visits();
    host_.wait(6s);
    if (!cluster_.wrong().empty() || visits() == before) return;
    if (sum_of_terms() == terms) return cluster_.complain("members visit idle keyspaces");
  }
  cluster_.complain("the leaders of idle groups keep changing");
}

const kv::store* keyspace_load::store_at(node_id member, std::uint64_t number) {
  const auto found = cluster_.the_node(member).keyspaces().find(keyspace_name(number));
  return found ? &found->host->the_keyspace().store() : nullptr;
}

bool keyspace_load::have_leases_ended() {
  for (const node_id id : cluster_.with_data())
    for (std::uint64_t n = 1; n <= plan_.load.keyspaces; ++n)
      if (const kv::store* const s = store_at(id, n); s != nullptr && s->leases().size() + s->sessions().size() != 0)
        return false;
  return true;
}

std::uint64_t keyspace_load::visits() {
  std::uint64_t sum = 0;
  for (const node_id id : cluster_.with_data())
    for (const replica& r : replicas_of(cluster_.the_node(id))) sum += r.group.keyspace_totals().visits;
  return sum;
}

/// All groups have the first group's voters, and no voter leads two more than another. With a witness, one leads all.
bool keyspace_load::are_leaders_placed() {
  if (plan_.group.groups == 1) return true;
  if (!cluster_.leader()) return false;
  const node::group_board& board = cluster_.the_node(cluster_.leader()).board();
  const node::group_board::standings groups = board.groups();
  if (groups.size() != plan_.group.groups) return false;
  std::map<node_id, int> led;
  for (const node_id id : groups.begin()->second.voters) led[id] = 0;
  for (const auto& [id, s] : groups) {
    if (s.voters != groups.begin()->second.voters || !s.leader) return false;
    ++led[s.leader];
  }
  const auto [least, most] = std::ranges::minmax(led | std::views::values);
  if (!board.members()->witnesses().empty()) return most == std::ssize(groups);
  return most - least <= 1 || plan_.fast_disks != 0;
}

void keyspace_load::expect_equal_stores() {
  for (std::uint64_t n = 1; n <= plan_.load.keyspaces; ++n) {
    std::set<std::uint64_t> hashes;
    for (const node_id id : cluster_.with_data()) {
      const kv::store* const s = store_at(id, n);
      if (s == nullptr) return host_.complain(keyspace_name(n), "a member lacks it");
      hashes.insert(s->content_hash());
      if (!s->range({.key = "0", .range_end = ":"})->kvs.empty())
        host_.complain(keyspace_name(n), "it holds a part of a snapshot");
    }
    if (hashes.size() != 1) host_.complain(keyspace_name(n), "its members differ");
  }
}

} // namespace quorumd::sim
