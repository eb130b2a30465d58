#include "daemon/node/common/requests/fair_queue.hpp"

#include "tests/daemon/node/failure_sink.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace fair_queue_test {

using namespace quorumd;
using node::fair_queue;
using node::read_request;

namespace {

using queue = fair_queue<read_request>;

/// A request of the client with that number, which is also its slot.
read_request from(std::uint32_t client, std::uint64_t id, bool bulk = false) {
  read_request r;
  r.to.slot = client;
  r.to.id = id;
  r.bulk = bulk;
  return r;
}

/// Serves n requests of that cost, and counts them by client.
std::map<std::uint32_t, int> serve(queue& q, int n, std::size_t cost) {
  std::map<std::uint32_t, int> served;
  for (int i = 0; i < n; ++i) {
    read_request* const r = q.next();
    if (r == nullptr) break;
    ++served[r->to.slot];
    q.spent(cost, true);
  }
  return served;
}

} // namespace

// One client sends four thousand requests before another sends one. The second client waits for only one turn of the
// first.
TEST_CASE("a client with many requests delays only itself") {
  queue q;
  for (std::uint64_t id = 1; id <= 4000; ++id) q.add(from(1, id));
  q.add(from(2, 1));
  int before = 0;
  while (q.next()->to.slot != 2) {
    q.spent(std::size_t{16} * 1024, true);
    ++before;
  }
  CHECK(before == 4); // the cost of one quantum
  q.spent(1, true);
  CHECK(q.size() == 3996);
}

// Requests of one client keep their order. Two clients get the same share of bytes, although the requests of one cost
// sixteen times as much.
TEST_CASE("turns depend on cost, not on the number of requests") {
  queue q;
  for (std::uint64_t id = 1; id <= 10'000; ++id) {
    q.add(from(1, id));
    q.add(from(2, id));
  }
  std::map<std::uint32_t, std::size_t> bytes;
  std::map<std::uint32_t, std::uint64_t> last;
  for (int i = 0; i < 5000; ++i) {
    read_request* const r = q.next();
    const std::uint32_t client = r->to.slot;
    REQUIRE(r->to.id == last[client] + 1);
    last[client] = r->to.id;
    const std::size_t cost = client == 1 ? 64 * 1024 : 4 * 1024;
    bytes[client] += cost;
    q.spent(cost, true);
  }
  CHECK(bytes[1] <= bytes[2] + std::size_t{128} * 1024);
  CHECK(bytes[2] <= bytes[1] + std::size_t{128} * 1024);
}

// If a request costs more than its client's turn, the next turns pay for the rest.
TEST_CASE("a large request is paid for by later turns") {
  queue q;
  for (std::uint64_t id = 1; id <= 2; ++id) q.add(from(1, id));
  for (std::uint64_t id = 1; id <= 100; ++id) q.add(from(2, id));
  REQUIRE(q.next()->to.slot == 1);
  q.spent(10 * queue::quantum, true);
  int others = 0;
  while (q.next()->to.slot == 2) {
    q.spent(queue::quantum, true);
    ++others;
  }
  CHECK(others >= 9);
  CHECK(others <= 11);
}

// A client with one request at a time must wait for its earlier cost, although its lane is empty in between. A client
// without competitors never waits.
TEST_CASE("a client with one large request at a time pays for it too") {
  queue q;
  std::uint64_t large = 0;
  q.add(from(1, ++large));
  int others = 0;
  for (std::uint64_t id = 1; id <= 1000; ++id) q.add(from(2, id));
  while (others < 900) {
    if (q.next()->to.slot == 2) {
      ++others;
      q.spent(queue::quantum / 4, true);
      continue;
    }
    q.spent(8 * queue::quantum, true);
    q.add(from(1, ++large));
  }
  CHECK(large >= 900 / 4 / 8);
  CHECK(large <= 900 / 4 / 8 + 3);

  queue alone;
  for (std::uint64_t id = 1; id <= 100; ++id) {
    alone.add(from(1, id));
    REQUIRE(alone.next() != nullptr);
    REQUIRE(alone.next()->to.id == id);
    alone.spent(8 * queue::quantum, true);
    REQUIRE(alone.next() == nullptr);
  }
}

TEST_CASE("a new connection does not inherit the debts of a closed one at its address") {
  queue q;
  std::optional<node::test::failure_sink> connection;
  const auto connect_and_ask = [&] {
    read_request r = from(1, 1);
    r.to.sink = &connection.emplace();
    q.add(std::move(r));
  };
  connect_and_ask();
  for (std::uint64_t id = 1; id <= 100; ++id) q.add(from(2, id));
  REQUIRE(serve(q, 1, 50 * queue::quantum).contains(1));
  connect_and_ask();
  CHECK(serve(q, 2, queue::quantum).contains(1));
}

// A request that must wait again stays before its client's later requests.
TEST_CASE("a request that waits again keeps its place") {
  queue q;
  for (std::uint64_t id = 1; id <= 5; ++id) q.add(from(1, id));
  std::vector<read_request> taken;
  for (int i = 0; i < 3; ++i) {
    taken.push_back(std::move(*q.next()));
    q.spent(1, true);
  }
  for (; !taken.empty(); taken.pop_back()) q.add_again(std::move(taken.back()));
  for (std::uint64_t id = 1; id <= 5; ++id) {
    REQUIRE(q.next()->to.id == id);
    q.spent(1, true);
  }
}

// While others wait, bulk requests get one byte in nine. Otherwise they get everything.
TEST_CASE("bulk requests yield and do not starve") {
  queue q;
  for (std::uint64_t id = 1; id <= 20'000; ++id) {
    q.add(from(1, id));
    q.add(from(2, id, true));
    q.add(from(3, id, true));
  }
  const auto both = serve(q, 9000, 4096);
  CHECK(both.at(1) >= 7900);
  CHECK(both.at(2) >= 400);
  CHECK(both.at(3) >= 400);
  q.erase_if([](const read_request& r) { return r.to.slot == 1; });
  const auto alone = serve(q, 1000, 4096);
  CHECK(alone.at(2) + alone.at(3) == 1000);
}

// A lane that is set aside delays no other. Later it continues where it was.
TEST_CASE("a client without room is set aside") {
  queue q;
  for (std::uint64_t id = 1; id <= 2; ++id) {
    q.add(from(1, id));
    q.add(from(2, id));
  }
  REQUIRE(q.next()->to.slot == 1);
  q.block();
  CHECK(q.has_blocked());
  CHECK(serve(q, 10, 1) == std::map<std::uint32_t, int>{{2, 2}});
  CHECK(q.next() == nullptr);
  q.add(from(1, 3)); // after the others of its lane, which stays aside
  CHECK(q.next() == nullptr);
  q.unblock();
  REQUIRE(q.next() != nullptr);
  CHECK(q.next()->to.id == 1);
  CHECK(serve(q, 10, 1) == std::map<std::uint32_t, int>{{1, 3}});
  CHECK(q.empty());
}

TEST_CASE("room for one request at a time goes round, also while new clients come") {
  queue q;
  for (std::uint64_t id = 1; id <= 10; ++id)
    for (std::uint32_t client = 1; client <= 3; ++client) q.add(from(client, id));
  std::vector<std::uint32_t> served;
  for (std::uint32_t turn = 0; turn < 4; ++turn) {
    q.add(from(100 + turn, 1));
    q.unblock();
    served.push_back(q.next()->to.slot);
    q.spent(queue::quantum, true);
    while (q.next() != nullptr) q.block();
  }
  CHECK(served == std::vector<std::uint32_t>{1, 2, 3, 100});
}

// Requests can be removed from lanes that are active, chosen or set aside. The others continue, and an empty lane can
// be used again.
TEST_CASE("cancelled requests are removed wherever they wait") {
  queue q;
  for (std::uint64_t id = 1; id <= 4; ++id)
    for (std::uint32_t client = 1; client <= 3; ++client) q.add(from(client, id));
  REQUIRE(q.next()->to.slot == 1);
  q.block();
  REQUIRE(q.next()->to.slot == 2);
  q.erase_if([](const read_request& r) { return r.to.slot == 2 || r.to.id % 2 == 0; });
  CHECK(q.size() == 4);
  CHECK(serve(q, 10, 1) == std::map<std::uint32_t, int>{{3, 2}});
  q.unblock();
  q.add(from(2, 5));
  CHECK(serve(q, 10, 1) == std::map<std::uint32_t, int>{{1, 2}, {2, 1}});
  CHECK(q.empty());
}

} // namespace fair_queue_test
