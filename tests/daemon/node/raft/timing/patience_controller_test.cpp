#include "daemon/node/raft/timing/patience_controller.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::patience_controller_test {
namespace {

using namespace std::chrono_literals;

struct controlled {
  explicit controlled(configured_timers configured = {})
      : c({}, configured) {
    c.begin(now);
  }
  /// Returns the patience after that time with this target.
  micros aim(micros target, micros length = 1s) {
    for (const micros until = now + length; now < until;) c.aim(now += 1s, target, client::patience_reason::late);
    return c.patience();
  }
  micros now = 1h;
  patience_controller c;
};

} // namespace

TEST_CASE("patience: it rises at once and falls by a tenth a minute") {
  controlled p;
  CHECK(p.aim(1s) == 1s);
  CHECK(p.c.reason() == client::patience_reason::late);
  CHECK(p.aim(0s, 59s) == 1s);
  CHECK(p.aim(0s) == 900ms);
  CHECK(p.c.reason() == client::patience_reason::calm);
  CHECK(p.aim(0s, 1min) == 810ms);
  CHECK(p.aim(800ms, 5min) == 800ms);
}

TEST_CASE("patience: the bounds hold, and include the lease and the configured value") {
  CHECK(controlled().aim(0s, 11min) == 100ms);
  CHECK(controlled().aim(1h) == 10s);
  CHECK(controlled({.lease = 250ms}).aim(0s, 1h) == 250ms);
  CHECK(controlled({.election_timeout = 30s}).aim(1h) == 30s);
  CHECK(controlled({.heartbeat = 10ms, .election_timeout = 40ms}).aim(0s, 1h) == 40ms);
  CHECK(controlled({.tick = 50ms, .election_timeout = 1s}).aim(0s, 1h) == 300ms); // six heartbeats of one tick
}

TEST_CASE("patience: a false election doubles it for an hour, also for the next leader") {
  controlled p;
  p.c.double_for_an_hour(p.now, 300ms);
  p.c.begin(p.now);
  CHECK(p.c.patience() == 600ms);
  CHECK(p.c.reason() == client::patience_reason::false_election);
  CHECK(p.aim(0s, 60min) == 600ms);
  CHECK(p.aim(0s, 1min) == 540ms);
}

} // namespace quorumd::node::patience_controller_test
