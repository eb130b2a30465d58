#include "daemon/node/keyspace/reads/read_queue.hpp"
#include "tests/daemon/node/failure_sink.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace read_queue_test {

using namespace quorumd;
using node::read_queue;
using node::request_errc;

namespace {

struct read_rig {
  std::vector<std::pair<std::uint64_t, request_errc>> failed;
  node::test::failure_sink client{&failed};
  node::sink_set sinks;
  read_queue reads{sinks};
  std::uint64_t round = 0;

  std::uint64_t ask(coro::boot_point now) {
    reads.ask(++round, now);
    return round;
  }
  std::vector<std::uint64_t> served() {
    std::vector<std::uint64_t> ids;
    for (const node::read_request& r : reads.released()) ids.push_back(r.to.id);
    return ids;
  }

  void add(std::uint64_t id, int deadline_ms = 1000) {
    node::read_request r;
    r.to = {.sink = &client, .id = id};
    r.deadline = coro::time_point(std::chrono::milliseconds(deadline_ms));
    reads.add(std::move(r));
  }
};

coro::boot_point at(int ms) {
  return coro::boot_point(std::chrono::milliseconds(ms));
}

} // namespace

// All reads of one turn share a round. They are served when the state machine has reached the index.
TEST_CASE("reads of one turn share a round and wait for the applied index") {
  read_rig q;
  q.add(1);
  q.add(2);
  const auto c = q.ask(at(0));
  q.reads.answered(c, log_index(10), log_index(9));
  CHECK(q.served().empty());
  q.reads.applied(log_index(9));
  CHECK(q.served().empty());
  q.reads.applied(log_index(10));
  CHECK(q.served() == std::vector<std::uint64_t>{1, 2});
  CHECK(q.reads.size() == 0);
}

// A later batch may be answered first. Unknown numbers are ignored.
TEST_CASE("answers find their batch by its number, in any order") {
  read_rig q;
  q.add(1);
  const auto first = q.ask(at(0));
  q.add(2);
  const auto second = q.ask(at(0));
  q.reads.answered(second + 1, log_index(1), log_index(5));
  CHECK(q.served().empty());
  q.reads.answered(second, log_index(3), log_index(5));
  q.reads.answered(second, log_index(3), log_index(5));
  CHECK(q.served() == std::vector<std::uint64_t>{2});
  q.reads.answered(first, log_index(3), log_index(5));
  CHECK(q.served() == std::vector<std::uint64_t>{2, 1});
}

// No leader could confirm the index. The reads get a new number and are repeated until their deadline.
TEST_CASE("a refused read is repeated, and fails with no quorum at its deadline") {
  read_rig q;
  q.add(1, 100);
  q.add(2, 1000);
  q.reads.answered(q.ask(at(0)), std::nullopt, log_index(1));
  CHECK(q.served().empty());
  q.reads.expire(coro::time_point(std::chrono::milliseconds(200)));
  CHECK(q.failed == std::vector<std::pair<std::uint64_t, request_errc>>{{1, request_errc::no_quorum}});
  CHECK_FALSE(q.reads.has_gathered());
  q.reads.retry();
  REQUIRE(q.reads.has_gathered());
  q.reads.answered(q.ask(at(0)), log_index(1), log_index(1));
  CHECK(q.served() == std::vector<std::uint64_t>{2});
}

TEST_CASE("a read outlasts its wait for a leader only while the member has a quorum") {
  const coro::time_point start;
  read_rig q;
  node::read_request r;
  r.to = {.sink = &q.client, .id = 1};
  r.leader_by = start + std::chrono::seconds(2);
  r.deadline = start + std::chrono::seconds(9);
  q.reads.add(std::move(r));
  q.ask(at(0));
  q.reads.expire(start + std::chrono::seconds(3), {}, true);
  CHECK(q.failed.empty());
  q.reads.expire(start + std::chrono::seconds(4), {}, false);
  CHECK(q.failed == std::vector<std::pair<std::uint64_t, request_errc>>{{1, request_errc::no_quorum}});
}

// When the node stops, every read is answered, whatever its stage.
TEST_CASE("clear answers reads in every stage") {
  read_rig q;
  q.add(1);
  q.reads.answered(q.ask(at(0)), log_index(10), log_index(1));
  q.add(2);
  q.ask(at(0));
  q.add(3);
  q.reads.clear(request_errc::shutting_down);
  CHECK(q.failed.size() == 3);
  CHECK(q.reads.size() == 0);
}

// If a read was requested at a moment, answered and applied, the state contains everything that was acknowledged by
// that moment. This holds only after the application, and not for the time of the answer.
TEST_CASE("the time of a read's request shows how old the state can be") {
  read_rig q;
  CHECK_FALSE(q.reads.has_all_since(at(0)));
  q.add(1);
  const auto early = q.ask(at(10));
  q.add(2);
  const auto late = q.ask(at(20));
  q.reads.answered(late, log_index(9), log_index(8));
  CHECK_FALSE(q.reads.has_all_since(at(10)));
  q.reads.applied(log_index(9));
  CHECK(q.reads.has_all_since(at(20)));
  CHECK_FALSE(q.reads.has_all_since(at(21)));
  q.reads.answered(early, log_index(9), log_index(9)); // no newer information
  CHECK(q.reads.has_all_since(at(20)));
  CHECK_FALSE(q.reads.has_all_since(at(21)));
  q.add(3);
  q.reads.answered(q.ask(at(50)), std::nullopt, log_index(9));
  CHECK_FALSE(q.reads.has_all_since(at(21)));
}

} // namespace read_queue_test
