#include "daemon/node/state/memory_budget.hpp"

#include "consensus/types/capacity.hpp"
#include "daemon/node/raft/snapshots/replay_peak.hpp"
#include "tests/daemon/node/fake_heap.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>

namespace quorumd::node::test::memory_budget_test {
namespace {

struct budget_rig {
  static constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  static constexpr std::uint64_t limit = 120 * mib; // the capacity is 40 MiB
  fake_heap heap;
  memory_budget budget{"n1", &heap};
  coro::time_point now;

  budget_rig() {
    budget.heap().set_limit(limit);
    budget.fit_to("n1", limit);
  }
  void measure_after(coro::duration time, std::uint64_t bytes) {
    heap.bytes = bytes;
    budget.heap().measure(now += time);
  }
};

} // namespace

TEST_CASE("memory budget: history makes puts wait, and only keys refuse them") {
  budget_rig r;
  r.budget.resized(0, 10 * r.mib);
  r.budget.history_resized(0, 30 * r.mib);
  r.budget.recounted(0, 30);
  CHECK(r.budget.must_wait(0));
  CHECK(r.budget.objection().empty());
  CHECK(r.budget.history_bytes_max() == r.mib / 2); // so thirty small histories yield too
  r.budget.history_resized(30 * r.mib, 15 * r.mib);
  CHECK_FALSE(r.budget.must_wait(0));
  r.budget.resized(10 * r.mib, 40 * r.mib);
  CHECK_FALSE(r.budget.must_wait(0));
  CHECK(r.budget.objection().contains("40 MiB that n1 can hold"));
}

TEST_CASE("memory budget: history also yields to the volume, which counts values at their full size") {
  budget_rig r;
  r.budget.set_volume_capacity(20 * r.mib);
  r.budget.resized(0, 2 * r.mib);
  r.budget.history_resized(0, r.mib);
  r.budget.plain_resized(0, 14 * r.mib);
  CHECK(r.budget.history_bytes_max() == 6 * r.mib);
  r.budget.plain_resized(14 * r.mib, 34 * r.mib);
  CHECK(r.budget.history_bytes_max() == r.mib);
  CHECK_FALSE(r.budget.is_full());
}

TEST_CASE("memory budget: connections yield in steps, and a short burst closes none") {
  using enum heap_pressure::squeeze;
  budget_rig r;
  const auto squeeze_at = [&](std::uint64_t room_mib, coro::duration after = heap_pressure::measure_every) {
    r.measure_after(after, heap_bytes_max_of(r.limit) - room_mib * r.mib);
    return r.budget.heap().connection_squeeze();
  };
  CHECK(squeeze_at(12) == none);
  CHECK(squeeze_at(10) == guests);
  CHECK(squeeze_at(6) == newcomers);
  CHECK(squeeze_at(0) == newcomers);
  CHECK(squeeze_at(2, heap_pressure::squeezes_all_after) == all);
  CHECK(squeeze_at(12) == none);
}

TEST_CASE("memory budget: new connections leave the memory that the stores may still take") {
  using enum heap_pressure::squeeze;
  budget_rig r;
  r.budget.resized(0, capacity_of(r.limit) - 30 * r.mib);
  r.budget.measure(r.now);
  const auto squeeze_at = [&](std::uint64_t room_mib) {
    r.measure_after(heap_pressure::squeezes_all_after, heap_bytes_max_of(r.limit) - room_mib * r.mib);
    return r.budget.heap().connection_squeeze();
  };
  CHECK(squeeze_at(35) == none);
  CHECK(squeeze_at(32) == guests);
  CHECK(squeeze_at(29) == newcomers);
  CHECK(squeeze_at(6) == newcomers);
}

TEST_CASE("memory budget: a group forgets its peak only once the peaks of all groups exceed the memory") {
  using enum replay_peak::remedy;
  budget_rig r;
  replay_peak emptied(r.budget);
  replay_peak growing(r.budget);
  emptied.follow(36 * r.mib);
  CHECK(emptied.check(0) == none);
  r.budget.resized(0, 36 * r.mib);
  growing.follow(36 * r.mib);
  CHECK(growing.check(35 * r.mib) == none);
  CHECK(emptied.check(0) == snapshot);
  emptied.snapshot_began(0);
  CHECK(emptied.check(0) == snapshot); // it may fail
  emptied.snapshot_taken();
  CHECK(emptied.check(0) == drop_trailing);
  emptied.trailing_dropped();
  CHECK(emptied.check(0) == none);
}

TEST_CASE("memory budget: a full heap first takes history, then delays puts, and then refuses them while it lasts") {
  budget_rig r;
  const std::uint64_t most = heap_bytes_max_of(r.limit);
  r.measure_after(heap_pressure::measure_every, most - 3 * r.mib - 3 * (r.limit / 32)); // connections keep three steps
  CHECK(r.budget.history_bytes_max() == 3 * r.mib);
  CHECK_FALSE(r.budget.must_wait(0));
  r.measure_after(heap_pressure::measure_every / 2, most);
  CHECK(r.heap.readings == 1);
  r.measure_after(heap_pressure::measure_every, most);
  CHECK(r.budget.must_wait(0));
  CHECK_FALSE(r.budget.is_full());
  r.measure_after(heap_pressure::exhausted_after, most);
  CHECK(r.budget.objection().starts_with("n1 has nearly reached its memory limit"));
  SUBCASE("until the heap shrinks") {
    r.measure_after(heap_pressure::measure_every, most - r.mib);
  }
  SUBCASE("until the limit ends") {
    r.budget.heap().set_limit(0);
    r.measure_after(heap_pressure::measure_every, most);
  }
  CHECK_FALSE(r.budget.is_full());
  CHECK_FALSE(r.budget.must_wait(0));
}

} // namespace quorumd::node::test::memory_budget_test
