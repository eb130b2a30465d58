#include "wire/send_window.hpp"

#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <vector>

using namespace std::chrono_literals;

namespace quorumd::wire::send_window_test {
namespace {

/// Streams behind one router, whose queue has no limit.
struct shared_uplink {
  struct stream {
    coro::duration round_trip{};
    send_window window{};
    std::uint64_t sent = 0;
    std::deque<coro::time_point> replies{};
  };
  std::uint64_t bytes_a_second = 0;
  std::vector<stream> streams{};
  coro::time_point now{};
  coro::time_point empty_at{};

  void serve(stream& s, bool has_data) {
    for (; !s.replies.empty() && s.replies.front() <= now; s.replies.pop_front()) s.window.replied(now);
    empty_at = std::max(empty_at, now);
    for (;;) {
      if (s.window.wants_probe(s.sent, now)) {
        s.window.probed(s.sent, now);
        s.replies.push_back(empty_at + s.round_trip);
      }
      if (!has_data || !s.window.is_open(s.sent)) return;
      s.sent += s.window.step();
      empty_at += std::chrono::microseconds(s.window.step() * 1'000'000 / bytes_a_second);
    }
  }

  /// Returns each stream's bytes a second.
  std::vector<std::uint64_t> run(std::chrono::seconds time, bool has_data = true) {
    const std::vector<stream> before = streams;
    for (const coro::time_point end = now + time; now < end; now += 1ms)
      for (stream& s : streams) serve(s, has_data);
    std::vector<std::uint64_t> rates(streams.size());
    for (std::size_t n = 0; n < streams.size(); ++n)
      rates[n] = (streams[n].sent - before[n].sent) / static_cast<std::uint64_t>(time.count());
    return rates;
  }
};

} // namespace

TEST_CASE("send window: the time for a reply follows the distance, and not a slow spell") {
  send_window w;
  coro::time_point now;
  CHECK(w.reply_time() / 1ms == 1000);
  for (const auto round_trip : {400ms, 3000ms, 3000ms}) {
    w.probed(0, now);
    w.replied(now += round_trip);
    CHECK(w.reply_time() / 1ms == 800);
  }
}

TEST_CASE("streams share a slow uplink, and keep its queue short") {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    sim::prng dice(seed);
    shared_uplink u{.bytes_a_second = dice.between(600'000, 1'200'000)};
    for (int n = 0; n < 3; ++n) u.streams.push_back({.round_trip = std::chrono::milliseconds(dice.below(150))});
    u.run(1s, false);
    u.run(5s);
    for (int period = 0; period < 15; ++period) {
      CAPTURE(period);
      REQUIRE(std::ranges::min(u.run(20s)) > u.bytes_a_second / 6); // half of an equal share
      REQUIRE((u.empty_at - u.now) / 1ms < 350);
    }
  }
}

TEST_CASE("the send window fills a long and fast line, also after its route has changed") {
  shared_uplink u{.bytes_a_second = 100'000'000, .streams = {{.round_trip = 100ms}}};
  u.run(3s);
  CHECK(u.run(30s).front() > 90'000'000);
  u.streams.front().round_trip = 300ms;
  u.run(20s);
  CHECK(u.run(30s).front() > 85'000'000);
}

TEST_CASE("delay that the stream does not cause keeps the send window open") {
  sim::prng dice(1);
  shared_uplink u{.bytes_a_second = 10'000'000, .streams = {{}}};
  for (int period = 0; period < 50; ++period) {
    CAPTURE(period);
    u.streams.front().round_trip = 20ms;
    u.run(1s, dice.coin());
    u.streams.front().round_trip = std::chrono::milliseconds(dice.between(100, 300));
    CHECK(u.run(std::chrono::seconds(dice.between(5, 12))).front() > 1'000'000);
  }
}

TEST_CASE("replies without a probe do not open the send window") {
  send_window w;
  for (int n = 0; n < 5; ++n) w.replied({});
  const std::uint64_t sent = send_window::least_bytes;
  for (int n = 0; n < 100; ++n) w.probed(0, {});
  for (int n = 0; n < 100; ++n) {
    if (w.wants_probe(sent, {})) w.probed(sent, {});
    w.replied({});
    CHECK(!w.is_open(sent));
  }
  w.replied({});
  CHECK(w.is_open(sent));
}

} // namespace quorumd::wire::send_window_test
