#include "daemon/api/budget/budget.hpp"

#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <array>
#include <thread>
#include <vector>

namespace quorumd::api::budget_test {

TEST_CASE("a reservation counts in its pool and all ancestors until it is destroyed") {
  pool member(1000);
  pool tenant(250, &member, pool::sharing::fair);
  pool connection(100, &tenant);
  {
    reservation r = connection.reserve(60);
    const reservation of_default = member.reserve(930);
    CHECK(tenant.used() == 60);
    CHECK(member.used() == 990);
    CHECK(connection.available() == 10); // the member's rest is the smallest
    CHECK(connection.is_nearly_full());

    r.grow(100); // an answer that cannot be refused
    CHECK(connection.available() == 0);
    const reservation moved = std::move(r);
    CHECK(connection.used() == 160);
  }
  CHECK(member.used() == 0);
  CHECK(connection.available() == 100);
}

TEST_CASE("a refused unit stays in no pool") {
  pool member(2);
  pool connection(10, &member);
  const reservation of_others = member.reserve(2);
  reservation r(connection);
  CHECK_FALSE(r.try_grow());
  CHECK(connection.used() == 0);
  CHECK(member.used() == 2);
  CHECK(r.try_grow(1)); // an urgent request
  CHECK_FALSE(r.try_grow(1));
}

TEST_CASE("guests leave half of a pool, and made-up tokens a quarter") {
  pool requests(4000);
  reservation r = requests.reserve(2500);
  CHECK(requests.available(2) == 0);
  CHECK(requests.available(1) == 500);
  r.grow(600);
  CHECK(requests.available(1) == 0);
  CHECK(requests.available() == 900);
}

TEST_CASE("after any moves and changes of reservations, a pool counts their sum") {
  sim::prng random(1);
  pool member(1000);
  pool tenant(250, &member, pool::sharing::fair);
  std::array<reservation, 8> all;
  for (reservation& r : all) r = tenant.reserve();
  for (int step = 0; step < 10'000; ++step) {
    reservation& a = all.at(random.below(all.size()));
    reservation& b = all.at(random.below(all.size()));
    const std::uint64_t what = random.below(5);
    if (what == 0) a.resize(random.below(100));
    if (what == 1)
      a = std::move(b);
    else if (what == 2)
      a.absorb(std::move(b));
    if (what == 3) a.shrink(random.below(a.amount() + 1));
    if (what == 4) a = tenant.try_reserve();
    std::size_t sum = 0;
    for (const reservation& r : all) sum += r.amount();
    REQUIRE(tenant.used() == sum);
    REQUIRE(member.used() == sum);
  }
}

TEST_CASE("loops that compete for slots and tenants get no more than the limit, and leave nothing behind") {
  member_budget member({.connections = 8, .requests = 8, .queue_bytes = 1000, .watch_bytes = 1000});
  std::atomic<int> holders{0};
  std::atomic<bool> was_exceeded{false};
  const auto connect_often = [&] {
    for (int i = 0; i < 5000; ++i) {
      const auto slot = member.connect(kv::keyspace_id(2), {});
      if (!slot) continue;
      if (++holders > 2) was_exceeded = true;
      --holders;
    }
  };
  std::vector<std::thread> loops;
  loops.reserve(4);
  for (int i = 0; i < 4; ++i) loops.emplace_back(connect_often);
  for (std::thread& t : loops) t.join();
  CHECK_FALSE(was_exceeded);
  CHECK(member.tenant_connections.used() == 0);
}

TEST_CASE("a keyspace gets at most a quarter of the member's limits, and only what the member has left") {
  member_budget member({.connections = 8, .requests = 8, .queue_bytes = 1000, .watch_bytes = 4000});
  const kv::keyspace_id blue(2);
  const auto first = member.connect(blue, {.connections_max = 100});
  REQUIRE(first);
  shared_budget& tenant = *first->budget;
  auto second = member.connect(blue, {});
  CHECK(second->budget.get() == &tenant);
  CHECK_FALSE(member.connect(blue, {.connections_max = 100}));
  CHECK(member.connect(kv::keyspace_id(3), {}));

  reservation requests(tenant.requests);
  CHECK(requests.try_grow());
  CHECK(requests.try_grow());
  CHECK_FALSE(requests.try_grow());
  CHECK(member.requests.used() == 2);

  const reservation watches = tenant.watch_bytes.reserve(400);
  CHECK(tenant.watch_bytes.available() == 600);
  const reservation of_default = member.watch_bytes.reserve(3500);
  CHECK(tenant.watch_bytes.available() == 100);
  tenant.set_limits(member.limits_of({.watches_bytes_max = 450}));
  CHECK(tenant.watch_bytes.available() == 50);

  second.reset();
  CHECK(member.connect(blue, {}));
}

TEST_CASE("keyspaces at their bounds leave capacity to the next one, and an eighth to default") {
  constexpr std::size_t all = 8000;
  member_budget member({.connections = all, .requests = all, .queue_bytes = all, .watch_bytes = all});
  std::vector<member_budget::tenant_slot> connections;
  std::vector<reservation> held;
  for (std::uint32_t n = 1; n <= 100; ++n) {
    const std::size_t before = connections.size();
    while (auto slot = member.connect(kv::keyspace_id(n), {})) connections.push_back(*std::move(slot));
    const std::size_t own = connections.size() - before;
    if (n > 10 && own == 0) continue;
    REQUIRE(own != 0);
    shared_budget& tenant = *connections.back().budget;
    while (reservation request = tenant.requests.try_reserve()) held.push_back(std::move(request));
    held.push_back(tenant.watch_bytes.reserve(tenant.watch_bytes.available()));
    CHECK(tenant.requests.used() == own);
    CHECK(tenant.watch_bytes.used() == own);
    if (n == 1) CHECK(own == all / 4);
    if (n == 5) CHECK(own > all / 20);
  }
  CHECK(connections.size() == all / 8 * 7);
  CHECK(member.watch_bytes.available() == all / 8);
  CHECK(member.requests.try_reserve());
}

} // namespace quorumd::api::budget_test
