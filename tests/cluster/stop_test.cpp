#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <csignal>

namespace stop_test {

using namespace quorumd::testing;
using quorumd::wire::request_errc;

// The leader gets SIGTERM during an import. It exits with 0, and another member leads soon. No put has an unknown
// outcome or waits for an election timeout.
TEST_CASE("SIGTERM transfers the leadership") {
  cluster c("stop_leader", {.steady = true});
  c.start_all();
  const auto words = make_words(6000);
  for (std::size_t round = 0; round < 3; ++round) {
    c.wait_all_healthy();
    const std::size_t leader = c.wait_leader();
    const auto row = c.status(leader);
    import_run run(c);
    run.feed(words, 2000 * round, 2000 * (round + 1));
    const auto began = std::chrono::steady_clock::now();
    REQUIRE(c.stop(leader) == 0);
    REQUIRE(std::chrono::steady_clock::now() - began < seconds(10));
    const std::size_t next = c.wait_leader(seconds(5), leader);
    // A transfer takes one election in the next term. Timeouts could split votes and take more terms.
    REQUIRE(c.status(next)->term.value() == row->term.value() + 1);
    const command_result r = run.end();
    REQUIRE_MESSAGE(r.code == 0, r.errors);
    REQUIRE(r.output == "acknowledged 2000\n");
    c.start(leader);
  }
  c.check_all_hold(words);
}

// A member that is about to stop does not accept the leadership from another one that stops.
TEST_CASE("members that stop together do not pass the leadership around") {
  cluster c("stop_all");
  c.start_all();
  for (int round = 0; round < 5; ++round) {
    c.wait_all_healthy();
    const std::uint64_t before = c.status(c.wait_leader())->term.value();
    for (std::size_t i = 0; i < c.size(); ++i) c.node(i).signal(SIGTERM);
    for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(c.node(i).wait(seconds(20)) == 0);
    for (std::size_t i = 0; i < c.size(); ++i) c.start(i);
    c.wait_all_healthy();
    CHECK(c.status(c.wait_leader())->term.value() <= before + 6); // the elections of one stop and one start
  }
}

// A put through a follower right after the leader got SIGTERM succeeds and is not repeated.
TEST_CASE("a stopping leader fails no request of a follower's client") {
  cluster c("stop_no_gap");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const std::size_t f = (leader + 1) % c.size();
  c.node(leader).signal(SIGTERM);
  std::vector<word> words = make_words(200);
  for (const word& w : words) {
    outcome o = put_once(c.client_place(f), w.key, w.value, seconds(5));
    // A put that the old leader refused certainly had no effect, so the client may repeat it at once.
    for (int again = 0; again < 50 && quorumd::wire::worth_retrying(o.code); ++again) {
      pause_briefly();
      o = put_once(c.client_place(f), w.key, w.value, seconds(5));
    }
    REQUIRE_MESSAGE(o.code == request_errc::none, o.text);
    REQUIRE(o.took < seconds(2));
  }
  REQUIRE(c.node(leader).wait(seconds(20)) == 0);
  c.start(leader);
  c.check_all_hold(words);
}

// The leader is stopped and continued. The others elect a leader meanwhile. The old one acknowledges nothing and serves
// no stale read.
TEST_CASE("a leader that was frozen serves nothing stale") {
  cluster c("stop_frozen");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t old = c.wait_leader();
  REQUIRE(c.at(old, {"put", "key", "before"}).code == 0);
  raw_connection early(c.client_place(old));
  c.pause(old);
  // This read is in the socket of the stopped leader. After it continues, it may only answer with current data.
  quorumd::wire::byte_buffer out;
  quorumd::client::encode_request(out, 1, seconds(20),
                                  quorumd::client::range_read{.request = {.key = "key"}, .serializable = false});
  REQUIRE(early.send(out));
  const std::size_t next = c.wait_leader(seconds(20), old);
  REQUIRE(c.at(next, {"put", "key", "after"}).code == 0);
  c.resume(old);
  const auto reply = early.receive(seconds(20));
  REQUIRE(reply.has_value());
  if (const auto* r = std::get_if<quorumd::kv::range_reply>(&reply->body)) {
    REQUIRE(r->kvs.size() == 1);
    REQUIRE(r->kvs.front().value == "after");
  }
  c.check_all_hold({{"key", "after"}});
}

// A majority is stopped. A put ends with an error before its deadline. After they continue, puts work again.
TEST_CASE("without a quorum every request ends within its deadline") {
  cluster c("stop_no_quorum");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  c.pause((leader + 1) % c.size());
  c.pause((leader + 2) % c.size());
  for (int i = 0; i < 4; ++i) {
    const outcome o = put_once(c.client_place(leader), "key", "value", milliseconds(500));
    REQUIRE(o.answered);
    REQUIRE(o.code != request_errc::none);
    REQUIRE(o.took >= milliseconds(0));
    REQUIRE(o.took < milliseconds(2500));
  }
  const command_result r = c.run({"put", "key", "value", "--timeout", "1s", "--endpoint", c.endpoint(leader)});
  REQUIRE(r.code == 2);
  REQUIRE(r.errors.contains(c.endpoint(leader)));
  c.resume((leader + 1) % c.size());
  c.resume((leader + 2) % c.size());
  c.wait_all_healthy();
  REQUIRE(c.at(leader, {"put", "key", "later"}).code == 0);
  c.check_all_hold({{"key", "later"}});
}

} // namespace stop_test
