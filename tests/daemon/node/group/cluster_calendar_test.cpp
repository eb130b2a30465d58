#include "daemon/node/group/cluster_calendar.hpp"

#include "daemon/node/group/status_collector.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::cluster_calendar_test {
namespace {

/// Its clock is an hour ahead of those of the two other members.
struct wrong_member : status_source {
  static constexpr std::uint64_t right = 10'000'000;
  static constexpr std::uint64_t wrong = right + 3'600'000;

  wrong_member() {
    for (const node_id id : {node_id(2), node_id(3)}) {
      all.records[id] = {};
      peers.up.insert(id);
    }
  }
  [[nodiscard]] const roster& listed() const override { return all; }
  [[nodiscard]] client::status_row own_row() const override { return row_at(wrong); }
  static client::status_row row_at(std::uint64_t calendar_ms) {
    client::status_row row;
    row.calendar_ms = calendar_ms;
    return row;
  }
  void answer_first_round() {
    const std::uint64_t question = peers.take<wire::status_query>().at(0).id;
    for (const node_id id : peers.up) status.answered(now, id, question, row_at(right));
  }

  roster all = roster_of({{.id = node_id(1), .name = "n1", .address = "n1:2380"}});
  test::fake_transport peers;
  status_collector status{{.self = node_id(1), .group = group_id(1), .transport = peers, .source = *this}};
  coro::time_point now;
};

} // namespace

TEST_CASE("the cluster's calendar includes the true time, whichever clock is wrong") {
  constexpr std::uint64_t right = 10'000'000;
  const coro::time_point now;
  cluster_calendar c;
  CHECK(c.bounds(right, now).earliest_ms == 0);
  const auto width = [&](std::uint64_t own_ms) {
    const calendar_bounds b = c.bounds(own_ms, now);
    CHECK(b.earliest_ms <= right);
    CHECK(b.latest_ms >= right);
    return b.latest_ms - b.earliest_ms;
  };
  for (const std::uint64_t wrong : {right + 3'600'000, right - 3'600'000})
    for (int who = 3; who != 0; --who) {
      const auto clock_of = [&](int member) { return member == who ? wrong : right; };
      (void)width(clock_of(1));
      c.begin_round(clock_of(1), now);
      c.answered(node_id(2), clock_of(2), now);
      c.end_round();
      (void)width(clock_of(1));
      c.answered(node_id(3), clock_of(3), now);
      CHECK(width(clock_of(1)) < 10);
      CHECK(c.bounds(clock_of(1) + 40'000, now).likely_ms == right);
    }
}

TEST_CASE_FIXTURE(wrong_member, "learners outvote the wrong clock of a single voter, which does not wait for them") {
  all.members.learners = {node_id(2), node_id(3)};
  status.collect(now, [](const auto&) {});
  CHECK(status.calendar(wrong, now).earliest_ms == wrong);

  answer_first_round();
  CHECK(status.calendar(wrong, now).earliest_ms <= right);
  CHECK(status.calendar(wrong, now).latest_ms - right < 10);
}

TEST_CASE_FIXTURE(wrong_member, "a round of the status waits longer only for members that have been slow") {
  const auto absent_after = [this](std::chrono::milliseconds delay) {
    std::ptrdiff_t absent = -1;
    status.collect(now, [&](const std::vector<client::status_row>& rows) {
      absent = std::ranges::count_if(rows, [](const client::status_row& r) { return !r.error.empty(); });
    });
    now += delay;
    status.expire(now);
    answer_first_round();
    return absent;
  };
  using std::chrono::milliseconds;
  CHECK(absent_after(milliseconds(700)) == 2);
  CHECK(absent_after(milliseconds(700)) == 0);
  CHECK(absent_after(milliseconds(1)) == 0);
  CHECK(absent_after(milliseconds(500)) == 2);
}

TEST_CASE_FIXTURE(wrong_member, "rounds without a pause learn how distant the members are, and forget a hung one") {
  using std::chrono::milliseconds;
  const auto ask = [this] { status.collect(now, [](const auto&) {}); };
  const auto is_open_after = [this](milliseconds time) {
    status.expire(now += time);
    return status.asked();
  };
  ask();
  CHECK_FALSE(is_open_after(milliseconds(500)));
  ask();
  now += milliseconds(200);
  const std::vector<wire::status_query> questions = peers.take<wire::status_query>();
  for (const node_id id : peers.up) status.answered(now, id, questions.front().id, row_at(right));
  ask(); // it waits for the open round
  CHECK(is_open_after(milliseconds(300)));
  CHECK(is_open_after(milliseconds(700)));
  CHECK_FALSE(is_open_after(milliseconds(400)));
  ask();
  CHECK_FALSE(is_open_after(milliseconds(500)));
}

TEST_CASE_FIXTURE(wrong_member, "a member learns the time from answers that arrive during later rounds") {
  all.members.voters = {node_id(1), node_id(2), node_id(3)};
  for (int round = 0; round != 4; ++round) {
    status.collect(now, [](const auto&) {});
    now += std::chrono::milliseconds(500);
    status.expire(now);
  }
  CHECK(status.calendar(wrong + 2000, now).earliest_ms == 0);

  answer_first_round();
  const calendar_bounds time = status.calendar(wrong + 2000, now);
  CHECK(right - time.earliest_ms < 10);
  CHECK(time.latest_ms - (right + 2000) < 10);
}

} // namespace quorumd::node::cluster_calendar_test
