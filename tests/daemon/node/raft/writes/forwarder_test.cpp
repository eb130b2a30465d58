#include "daemon/node/raft/writes/forwarder.hpp"

#include "tests/daemon/node/raft_world.hpp"

#include <chrono>

namespace quorumd::node::test::forwarder_test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t first_id = 1000;

struct forward_rig : raft_world {
  client_sink client;
  forwarder forwards{turns, 500ms, options.raft.group, first_id, outside.transport, queues};

  /// Forwards a put to n2, and returns the number under which n2 answers it.
  std::uint64_t put(std::uint64_t id, coro::duration patience = 1s) {
    forwards.forward(n2, {.to = {.sink = &client, .id = id},
                          .deadline = time.now() + patience,
                          .command = kv::encode_command(arena, kv::put{.key = "k", .value = "v"})});
    const auto sent = transport.take<wire::forward_request>();
    return sent.empty() ? 0 : sent.front().id;
  }
  void apply_to(std::uint64_t index) {
    if (state.applied() < log_index(index)) state.store().skip(log_index(index));
    forwards.applied();
  }
  wire::forward_reply done(std::uint64_t id, std::uint64_t applied) {
    return {.id = id,
            .error = request_errc::none,
            .text = {},
            .result = kv::encode_result(arena, kv::reply{.revision = revision(1), .body = kv::put_reply{}}),
            .applied = log_index(applied),
            .applied_term = term(1)};
  }
};

} // namespace

// A client that reads here next must find its write.
TEST_CASE("forwarder: an answer waits until this node has applied what it tells of") {
  forward_rig r;
  const std::uint64_t id = r.put(1);
  REQUIRE(id == first_id);
  r.forwards.answered(n2, r.done(id, 7));
  CHECK(r.client.heard().empty());
  CHECK(r.forwards.size() == 1);
  r.apply_to(6);
  CHECK(r.client.heard().empty());
  r.apply_to(7);
  CHECK(r.client.heard() == answers{"wrote 1"});
  CHECK(r.forwards.size() == 0);
}

TEST_CASE("forwarder: an answer does not wait for ever for a node that lags") {
  forward_rig r;
  r.forwards.answered(n2, r.done(r.put(1), 7));
  r.forwards.expire(r.time.now() + 499ms);
  CHECK(r.client.heard().empty());
  r.forwards.expire(r.time.now() + 500ms);
  CHECK(r.client.heard() == answers{"wrote 1"});
}

// The leader may have committed the write: to send it again could do it twice.
TEST_CASE("forwarder: the outcome is unknown if the stream breaks or the time is up") {
  forward_rig r;
  r.put(1);
  r.put(2, 100ms);
  r.forwards.expire(r.time.now() + 100ms);
  CHECK(r.client.heard() == answers{failure(2, request_errc::unknown)});
  r.forwards.peer_lost(n3);
  CHECK(r.client.heard().empty());
  r.forwards.peer_lost(n2);
  CHECK(r.client.heard() == answers{failure(1, request_errc::unknown)});
  CHECK(r.failures_counted == 2);
  CHECK(r.forwards.bytes().all == 0);
}

TEST_CASE("forwarder: answers come in any order, and only the asked member may answer, once and in time") {
  forward_rig r;
  const std::uint64_t first = r.put(1);
  const std::size_t each = r.forwards.bytes().all;
  const std::uint64_t second = r.put(2);
  const std::uint64_t late = r.put(3, 10ms);
  REQUIRE(each != 0);
  r.forwards.answered(n3, r.done(first, 0));
  for (const std::uint64_t id : {first - 1, late + 1, second, second}) r.forwards.answered(n2, r.done(id, 0));
  CHECK(r.client.heard() == answers{"wrote 2"});
  CHECK(r.forwards.bytes().all == 2 * each);
  r.forwards.expire(r.time.now() + 10ms);
  CHECK(r.forwards.bytes_of({}) == each);
  for (const std::uint64_t id : {late, first}) r.forwards.answered(n2, r.done(id, 0));
  CHECK(r.client.heard() == answers{failure(3, request_errc::unknown), "wrote 1"});
  CHECK(r.forwards.size() == 0);
}

TEST_CASE("forwarder: refusals of the leader reach the client at once") {
  forward_rig r;
  wire::forward_reply no = r.done(r.put(1), 9);
  no.error = request_errc::no_space;
  no.text = "full";
  r.forwards.answered(n2, std::move(no));
  CHECK(r.client.heard() == answers{failure(1, request_errc::no_space, "full")});
  CHECK(r.failures_counted == 0); // the client's own doing
}

TEST_CASE("forwarder: a write whose time is up is not sent") {
  forward_rig r;
  CHECK(r.put(1, 0ms) == 0);
  CHECK(r.client.heard() == answers{failure(1, request_errc::timeout)});
}

TEST_CASE("forwarder: everything is answered at the end") {
  forward_rig r;
  r.forwards.answered(n2, r.done(r.put(1), 7));
  r.put(2);
  r.forwards.end();
  CHECK(r.client.heard() == answers{failure(2, request_errc::unknown), "wrote 1"});
  CHECK(r.forwards.size() == 0);
}

} // namespace quorumd::node::test::forwarder_test
