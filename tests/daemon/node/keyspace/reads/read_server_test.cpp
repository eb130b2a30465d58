#include "daemon/node/keyspace/reads/read_server.hpp"

#include "tests/daemon/node/failure_sink.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace read_server_test {

using namespace quorumd;
using node::read_request;
using node::read_server;
using node::reply_to;
using node::request_errc;

namespace {

/// A client whose free room the test controls.
struct asker final : node::test::failure_sink {
  bool room = true;
  bool left = false;
  [[nodiscard]] bool has_room(const reply_to&) const override { return room; }
  [[nodiscard]] bool gone(const reply_to&) const override { return left; }
};

struct rig {
  std::vector<std::uint64_t> done;
  std::vector<std::pair<std::uint64_t, request_errc>> failed;
  int slices_of_each = 1; ///< for ranges; a single key needs one
  std::map<std::uint64_t, int> slices;
  node::sink_set sinks;
  read_server reads{sinks};

  bool serve_one() {
    read_request* const r = reads.next();
    if (r == nullptr) return false;
    const bool last = ++slices[r->to.id] == slices_of_each || r->range.range_end.empty();
    if (last) done.push_back(r->to.id);
    reads.served(*r, {.bytes = 1000, .done = last});
    return true;
  }
  void add(asker& c, std::uint64_t id, bool count_only = false, int deadline_ms = 1000, bool one_key = false) {
    read_request r;
    r.range.key = "k";
    if (!one_key) r.range.range_end = "l";
    c.failures = &failed;
    r.to.sink = &c;
    r.to.id = id;
    r.range.count_only = count_only;
    r.deadline = coro::time_point(std::chrono::milliseconds(deadline_ms));
    reads.add(std::move(r));
  }
  void serve_all() {
    while (serve_one()) {
    }
  }
};

coro::time_point server_time(int ms) {
  return coro::time_point(std::chrono::milliseconds(ms));
}

} // namespace

// Reads of a client without room wait. Other clients are served, and so are counts, which need only a few bytes.
TEST_CASE("a reply is created only if its client has room") {
  rig r;
  asker full;
  asker other;
  asker counting;
  full.room = counting.room = false;
  r.add(full, 1);
  r.add(full, 2);
  r.add(other, 3);
  r.add(counting, 4, true);
  r.serve_all();
  CHECK(std::set(r.done.begin(), r.done.end()) == std::set<std::uint64_t>{3, 4});
  CHECK_FALSE(r.reads.has_work());
  full.room = true;
  CHECK_FALSE(r.reads.has_work());
  r.reads.room_returned();
  CHECK(r.reads.has_work());
  r.serve_all();
  CHECK(r.done.size() == 4);
  CHECK(r.reads.size() == 0);
}

// Every expire() checks again for room, so a lost notification delays nothing.
TEST_CASE("the room is checked again when requests expire") {
  rig r;
  asker c;
  c.room = false;
  r.add(c, 1, false, 100);
  r.add(c, 2, false, 1000);
  r.serve_all();
  r.reads.expire(server_time(100));
  CHECK(r.failed == std::vector<std::pair<std::uint64_t, request_errc>>{{1, request_errc::timeout}});
  c.room = true;
  r.reads.expire(server_time(101));
  r.serve_all();
  CHECK(r.done == std::vector<std::uint64_t>{2});
}

// Requests of a disconnected client are dropped, whether they wait for their turn or for room.
TEST_CASE("nothing is read for a disconnected client") {
  rig r;
  asker full;
  asker quick;
  full.room = false;
  r.add(full, 1);
  r.add(quick, 2);
  r.serve_one();
  r.add(quick, 3);
  full.left = quick.left = true;
  r.serve_all();
  r.reads.expire(server_time(1));
  CHECK(r.done == std::vector<std::uint64_t>{2});
  CHECK(r.failed.size() == 2);
  CHECK(r.reads.size() == 0);
}

// The number of parallel long reads is limited, and each of them completes.
TEST_CASE("reads in slices take turns within a limit") {
  rig r;
  r.slices_of_each = 200;
  std::vector<asker> clients(read_server::begun_max + 4);
  for (std::size_t i = 0; i < clients.size(); ++i) r.add(clients[i], i);
  for (int i = 0; i < 10'000 && r.done.empty(); ++i) r.serve_one();
  CHECK(r.slices.size() == read_server::begun_max);
  r.serve_all();
  CHECK(r.done.size() == clients.size());
  CHECK(r.reads.size() == 0);
}

// The maximum of long reads is running, and more are waiting. A read of a single key is still served at once.
TEST_CASE("a read of one key does not wait for long reads") {
  rig r;
  r.slices_of_each = 1'000'000;
  std::vector<asker> clients(2 * read_server::begun_max);
  for (std::size_t i = 0; i < clients.size(); ++i) r.add(clients[i], i);
  for (std::size_t i = 0; i < 100 * clients.size(); ++i) r.serve_one();
  asker quick;
  r.add(quick, 100, false, 1000, true);
  for (std::size_t i = 0; i < 100 * clients.size() && r.done.empty(); ++i) r.serve_one();
  CHECK(r.done == std::vector<std::uint64_t>{100});
}

// The client of a running read disconnects, which frees a place for another.
TEST_CASE("a cancelled read frees its place") {
  rig r;
  r.slices_of_each = 1'000'000;
  std::vector<asker> clients(read_server::begun_max);
  for (std::size_t i = 0; i < clients.size(); ++i) r.add(clients[i], i);
  for (std::size_t i = 0; i < 100 * clients.size(); ++i) r.serve_one();
  r.slices_of_each = 1;
  asker late;
  r.add(late, 100);
  r.serve_one();
  clients[0].left = true;
  r.reads.expire(server_time(1));
  for (std::size_t i = 0; i < 200 * clients.size() && r.done.empty(); ++i) r.serve_one();
  CHECK(r.done == std::vector<std::uint64_t>{100});
  r.reads.clear(request_errc::shutting_down);
  CHECK(r.failed.size() == clients.size());
}

} // namespace read_server_test
