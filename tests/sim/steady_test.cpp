#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

// Whole nodes on virtual time, where each visited record takes time: work that grows with the state.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t keys = 12'800;
constexpr coro::duration visit_cost = 100us;
constexpr std::string_view rest{"\0", 1};

/// A record takes 100 us, so a pass over all records takes four times the election timeout.
plan slow_records(coro::duration turn_budget, std::size_t slice_cost) {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.group.snapshots.every_entries = 1'000'000;
  p.visit_cost = visit_cost;
  p.group.turn_budget = turn_budget;
  p.group.slice_cost = slice_cost;
  return p;
}
plan in_slices() {
  return slow_records(2ms, 8);
}
plan without_budget() {
  plan p = slow_records(10min, 10'000'000);
  p.visit_cost = {}; // until the keys are there: their puts alone could end the leadership
  return p;
}

class world final : public test_cluster {
 public:
  explicit world(plan p)
      : test_cluster(std::move(p)) {
    add_keys("key");
    submit();
    REQUIRE(until([&] { return all_answered(); }, 60s));
    go_on(1s); // includes the followers
    clock().set_visit_cost(visit_cost);
    term_ = core(cluster().leader()).hard().term;
  }

  /// Adds puts of all keys with that prefix, in as few transactions as possible.
  void add_keys(const std::string& prefix) {
    for (std::size_t at = 0; at < keys;) {
      std::vector<std::string> names(kv::operations_max);
      kv::txn t;
      for (std::string& name : names) {
        name = prefix + std::to_string(at++);
        t.success.push_back({kv::put{.key = name, .value = "v", .lease = {}}});
      }
      add(t);
    }
  }

  /// Runs the added requests and puts at the same time. Returns whether every answer came and the leader stayed.
  [[nodiscard]] bool stays_calm() {
    for (submit(); !all_answered();) {
      go_on(20ms);
      if (!cluster().leader()) return false;
      if (core(cluster().leader()).hard().term != term_) return false;
    }
    go_on(1s);
    return failures() == 0 && cluster().leader() && core(cluster().leader()).hard().term == term_;
  }

 private:
  term term_;
};

} // namespace

// One command deletes every key. Every node applies it for more than a second, and still hears the others.
TEST_CASE("a deletion of all keys does not cost the leader its leadership") {
  world w(in_slices());
  w.add(kv::command(kv::delete_range{.key = "k", .range_end = rest}));
  CHECK(w.stays_calm());
  CHECK(w.clock().longest_work() < 10ms);
  // Without a budget, the deletion runs in one turn.
  world endless(without_budget());
  endless.add(kv::command(kv::delete_range{.key = "k", .range_end = rest}));
  (void)endless.stays_calm();
  CHECK(endless.clock().longest_work() > 1s);
}

// The transaction compares every key, and reads some of them at an old revision.
TEST_CASE("a transaction over all keys does not cost the leader its leadership") {
  world w(in_slices());
  kv::txn t;
  t.compares.push_back({.key = "k", .range_end = rest, .target = kv::compare_target::value, .value = "v"});
  t.success.push_back({kv::range_request{.key = "k", .range_end = rest, .revision = revision(20), .count_only = true}});
  t.success.push_back({kv::put{.key = "key0", .value = "w", .lease = {}}});
  w.add(t);
  CHECK(w.stays_calm());
  CHECK(w.clock().longest_work() < 10ms);
}

// The reads return or count everything, now and in the past, while deleted versions are freed.
TEST_CASE("reads of all keys and compaction do not cost the leader its leadership") {
  const auto ask = [](world& w) {
    w.add(kv::command(kv::delete_range{.key = "key1", .range_end = "key2"}));
    w.add(kv::command(kv::compact{revision(50)}));
    for (int i = 0; i < 5; ++i) {
      w.add(kv::range_request{
          .key = "k", .range_end = rest, .target = kv::sort_target::mod, .order = kv::sort_order::descend});
      w.add(kv::range_request{.key = "k", .range_end = rest, .count_only = true});
      w.add(kv::range_request{.key = "k", .range_end = rest, .revision = revision(100), .count_only = true});
    }
  };
  world w(in_slices());
  ask(w);
  CHECK(w.stays_calm());
  CHECK(w.clock().longest_work() < 10ms);
  // Only the leader reads. Without a budget it loses its leadership.
  world endless(without_budget());
  ask(endless);
  CHECK_FALSE(endless.stays_calm());
}

// Compacted versions must not stay in memory until a command that takes a second is applied.
TEST_CASE("compacted versions are freed while a long command is applied") {
  world w(in_slices());
  const kv::store& leader = w.cluster().the_node(w.cluster().leader()).the_keyspace().store();
  w.add(kv::command(kv::compact{leader.current()})); // so that the compaction first skips all newer versions
  w.add(kv::command(kv::delete_range{.key = "key1", .range_end = "key2"}));
  w.add(kv::command(kv::put{.key = "other", .value = "v", .lease = {}})); // the compaction excludes the deletion
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, 60s));
  w.go_on(10s);
  const std::uint64_t half = (leader.held_bytes() + leader.bytes()) / 2;
  kv::txn looks;
  looks.compares.push_back({.key = "k", .range_end = rest, .target = kv::compare_target::value, .value = "v"});
  w.add(kv::command(kv::compact{leader.current()}));
  w.add(looks);
  w.submit();
  REQUIRE(w.until([&] { return leader.held_bytes() < half; }, 60s));
  CHECK_FALSE(w.all_answered());
  CHECK(w.stays_calm());
}

// While a snapshot is written, the same number of keys is added after all keys in it. The snapshot skips them a few at
// a time, although it writes none of them.
TEST_CASE("a snapshot that skips newer keys does not cost the leader its leadership") {
  plan p = in_slices();
  p.group.snapshots.every_entries = 90;
  p.group.snapshots.slice_bytes = 1024;
  world w(p);
  w.add_keys("young");
  CHECK(w.stays_calm());
  REQUIRE(w.until([&] { return w.counts()[counter::snapshots_taken] >= 3; }, 60s));
  CHECK(w.clock().longest_work() < 10ms);
}

} // namespace quorumd::sim
