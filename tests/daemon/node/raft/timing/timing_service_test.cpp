#include "daemon/node/raft/timing/timing_service.hpp"

#include "tests/daemon/node/raft_world.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace quorumd::node::test::timing_service_test {
namespace {

using namespace std::chrono_literals;

/// n1 follows n2. Its own heartbeats would be slower than the least patience.
struct timed_follower : raft_world {
  static raft::options slow_timers() {
    raft::options o;
    o.self = n1;
    o.election_ticks = 100;
    o.heartbeat_ticks = 20;
    return o;
  }

  explicit timed_follower(client::timing_mode mode)
      : raft_world({.members = {.voters = {n1, n2, n3}}}, slow_timers())
      , service(turns, {.mode = mode, .minute = 600ms}, core, peers, outside.transport) {
    peers[n2].up = true;
    const raft::heartbeat beat{.term = term(1), .commit = {}, .within_us = 10'000};
    for (int i = 0; i < 2000; ++i) {
      time.advance(10ms);
      service.turn_begins(0s);
      service.heard(n2);
      core.step(n2, beat);
      service.took(n2, beat);
      service.apply();
    }
  }
  void patience_changed(micros, const client::timing_report& now) override { logged = now.patience; }
  [[nodiscard]] micros told_patience() const {
    std::vector<raft::outgoing> answers{{n2, raft::heartbeat_response{}}};
    service.stamp(answers);
    return micros(std::get<raft::heartbeat_response>(answers[0].message).patience_us);
  }

  micros logged{};
  timing_service service;
};

} // namespace

TEST_CASE("timing: the core, the transport, the log and the leader all get the same patience") {
  timed_follower f(client::timing_mode::measured);
  CHECK(f.service.patience_ticks() == 10);
  CHECK(f.core.quiet_ticks() <= 10);
  CHECK(f.transport.patience == std::pair<node_id, coro::duration>(n2, 100ms));
  CHECK(f.logged == 100ms);
  CHECK(f.told_patience() == 100ms);
  CHECK(f.service.sleep_ticks_max() == 3);
}

TEST_CASE("timing: with fixed timing, the stream waits for the configured timeout") {
  const timed_follower f(client::timing_mode::fixed);
  CHECK(f.transport.patience == std::pair<node_id, coro::duration>(n2, 1s));
  CHECK(f.logged == 0s);
  CHECK(f.told_patience() == 0s);
}

} // namespace quorumd::node::test::timing_service_test
