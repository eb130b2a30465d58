#include "daemon/node/raft/timing/lateness_history.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace quorumd::node::lateness_history_test {
namespace {

using namespace std::chrono_literals;

struct measured_line {
  micros now = 5h;
  lateness_history history{now, 1min, {}};

  /// One sample each second.
  void hear(micros lateness, micros length = 1s) {
    for (const micros until = now + length; now < until; history.advance(now += 1s))
      history.add(now, {.lateness = lateness, .silence = 50ms + lateness});
  }
};

} // namespace

TEST_CASE("lateness: the largest one is remembered for ten minutes") {
  measured_line l;
  l.hear(0ms, 1h);
  l.hear(400ms);
  l.hear(1ms, 10min);
  CHECK(l.history.features().basis() == 400ms);
  l.hear(1ms, 1min);
  CHECK(l.history.features().basis() == 1ms);
}

TEST_CASE("lateness: more than one bad second in a thousand is remembered for a day") {
  for (const int bad : {80, 100}) {
    measured_line l;
    l.hear(0ms, 24h);
    l.hear(700ms, bad * 1s);
    l.hear(0ms, 23h);
    const line_features f = l.history.features();
    CHECK(f.yesterday == 700ms);
    CHECK((bad == 80 ? f.percentile == 0ms : f.percentile >= 700ms && f.percentile < 790ms));
    l.hear(0ms, 2h);
    CHECK(l.history.features().basis() == 0ms);
  }
}

TEST_CASE("lateness: many punctual messages do not hide the late one of their second") {
  measured_line l;
  for (int second = 0; second < 100; ++second) {
    for (int i = 0; i < 2000; ++i) l.history.add(l.now, {});
    l.hear(12ms);
  }
  CHECK(l.history.features().percentile == 12ms);
}

TEST_CASE("lateness: a line that was not used for days starts empty") {
  measured_line l;
  l.hear(59s, 1h);
  l.history.advance(l.now + 1000h);
  CHECK(l.history.report() == client::line_report{});
}

TEST_CASE("lateness: the report counts the alarms of other timeouts, up to one that has none") {
  measured_line l;
  l.hear(120ms, 3s);
  l.hear(300ms, 13s);
  l.hear(681ms);
  const std::vector<client::alarm_count> alarms{{100ms, 17}, {150ms, 17}, {200ms, 14},
                                                {300ms, 14}, {500ms, 1},  {740ms, 0}};
  CHECK(l.history.report().alarms == alarms);
  CHECK(l.history.report().observed == 17s);
}

} // namespace quorumd::node::lateness_history_test
