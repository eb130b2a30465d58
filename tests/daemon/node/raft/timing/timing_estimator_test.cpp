#include "daemon/node/raft/timing/timing_estimator.hpp"

#include <doctest/doctest.h>

#include <array>

namespace quorumd::node::timing_estimator_test {
namespace {

using namespace std::chrono_literals;

/// The estimator of node 1 among three voters.
struct estimated {
  explicit estimated(node_id first_leader = node_id(2), timing_options o = {.mode = client::timing_mode::measured})
      : e(node_id(1), o, {}) {
    e.set_voters(now, std::array{node_id(1), node_id(2), node_id(3)});
    elect(first_leader);
  }
  void elect(node_id next) {
    leader = next;
    e.follow(now, leader, led = led.next());
    beat(0s);
  }
  /// The leader's next heartbeat arrives after this time. Returns the patience.
  micros beat(micros after) {
    e.heard(now += after, leader);
    e.promised(leader, promise);
    e.update(now);
    return e.patience();
  }
  micros calm(micros length) {
    for (const micros until = now + length; now < until;) beat(promise);
    return e.patience();
  }
  /// The leader falls silent, and node 3 replaces it.
  void replace_leader() {
    e.follow(now += e.patience(), node_id(), led);
    elect(node_id(3));
  }

  micros now = 1h;
  micros promise = 10ms;
  node_id leader;
  term led;
  timing_estimator e;
};

} // namespace

TEST_CASE("estimator: the patience is the promise and twice the lateness") {
  estimated f;
  CHECK(f.calm(11min) == 100ms);
  CHECK(f.beat(10ms + 80ms) == 170ms);
  CHECK(f.e.wanted() == 170ms);
}

TEST_CASE("estimator: a policy cannot break the bounds") {
  for (const std::uint8_t tenths : {0, 255}) {
    const margin_table wild(margin_table::filled(tenths));
    estimated f(node_id(2), {.mode = client::timing_mode::measured, .policy = &wild});
    f.beat(600ms);
    CHECK(f.calm(tenths == 0 ? 11min : 1min) == (tenths == 0 ? 100ms : 10s));
  }
}

TEST_CASE("estimator: advice changes nothing") {
  estimated f(node_id(2), {.mode = client::timing_mode::advise});
  f.calm(2s);
  CHECK(f.beat(410ms) == 300ms);
  CHECK(f.e.wanted() == 0ms);
  CHECK(f.e.report().advised == 810ms);
  CHECK(f.e.report().line.advised_alarms == 1);
}

TEST_CASE("estimator: the patience covers six heartbeats, and stays as configured without a promise") {
  estimated idle;
  idle.promise = 50ms;
  idle.beat(0s);
  CHECK(idle.calm(11min) == 300ms);
  CHECK(idle.e.wanted() == 100ms);
  CHECK(idle.e.report().reason == client::patience_reason::idle);

  estimated silent;
  silent.promise = 0ms;
  silent.beat(0s);
  for (int i = 0; i < 2000; ++i) silent.beat(900ms);
  CHECK(silent.e.patience() == 300ms);
  silent.promise = 4000s; // no sound leader says so
  CHECK(silent.beat(0s) == 60s);
}

TEST_CASE("estimator: an own pause is no lateness, but a small delay does not hide a long silence") {
  estimated f;
  f.e.was_late(480ms);
  CHECK(f.beat(510ms) == 300ms);
  f.e.was_late(20ms);
  CHECK(f.beat(510ms) == 1010ms);
}

TEST_CASE("estimator: one long silence counts in part, and an outage does not count") {
  estimated f;
  CHECK(f.beat(20s) == 300ms);
  CHECK(f.beat(8s) == 1210ms);
  CHECK(f.beat(8s) == 4850ms);
}

TEST_CASE("estimator: a new leader starts from the configured value, and a line keeps its own history") {
  estimated f;
  CHECK(f.beat(410ms) == 810ms);
  f.elect(node_id(3));
  CHECK(f.calm(30s) == 300ms);
  f.elect(node_id(2));
  CHECK(f.e.patience() == 840ms); // the percentile rounds the lateness up to 415 ms
}

TEST_CASE("estimator: an election is false only if the same process of the old leader is heard soon") {
  estimated f;
  f.replace_leader();
  bool is_false = false;
  SUBCASE("it was well") {
    is_false = true;
  }
  SUBCASE("it restarted") {
    f.e.restarted(node_id(2));
  }
  SUBCASE("it was cut off for long") {
    f.calm(20s);
  }
  f.e.heard(f.now, node_id(2));
  CHECK(f.calm(30s) == (is_false ? 600ms : 300ms));
  CHECK(f.e.report().false_elections == (is_false ? 1 : 0));
}

TEST_CASE("estimator: a leader with clients speaks six times within the least patience of its voters") {
  estimated l(node_id(1));
  const auto heartbeat = [&] {
    l.e.update(l.now);
    return l.e.heartbeat();
  };
  l.e.told_patience(node_id(2), 130ms);
  l.e.told_patience(node_id(3), 900ms);
  CHECK(heartbeat() == 50ms);
  CHECK(l.e.patience() == 900ms);
  l.e.asked(l.now);
  CHECK(heartbeat() == 20ms);
  l.now += 31s;
  CHECK(heartbeat() == 50ms);
  l.e.asked(l.now);
  l.e.set_voters(l.now, std::array{node_id(1), node_id(3)});
  CHECK(heartbeat() == 50ms);
  l.e.told_patience(node_id(3), 1us); // no sound follower says so
  CHECK(heartbeat() == 10ms);
}

TEST_CASE("estimator: a leader also measures the answers of its followers") {
  estimated l(node_id(1));
  l.e.heard(l.now, node_id(2));
  l.e.heard(l.now += 250ms, node_id(2));
  l.e.update(l.now);
  CHECK(l.e.patience() == 450ms);
}

} // namespace quorumd::node::timing_estimator_test
