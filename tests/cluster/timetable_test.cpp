#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

// Leadership by timetable, with moved wall clocks.
namespace quorumd::testing::timetable_test {
namespace {

/// Sets all wall clocks to this hour of 15 July 2030, in UTC. That is a Monday, and Berlin is two hours ahead.
void set_hour(cluster& c, int hour) {
  using namespace std::chrono;
  const auto ahead = sys_days(2030y / July / 15) + hours(hour) - system_clock::now();
  for (std::size_t i = 0; i < c.size(); ++i) c.clock(i).set_wall(duration_cast<std::chrono::seconds>(ahead));
}

/// One client for each member, which neither repeats a put nor asks another member.
class plain_writers {
 public:
  explicit plain_writers(cluster& c) {
    for (std::size_t i = 0; i < c.size(); ++i)
      threads_.emplace_back([this, at = c.client_place(i)](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
          const outcome o = put_once(at, "key", "value", seconds(10));
          ++(o.answered && o.code == wire::request_errc::none ? acknowledged : failed);
          std::this_thread::sleep_for(milliseconds(2)); // paces the load: each put opens a connection
        }
      });
  }
  std::atomic<std::size_t> acknowledged{0};
  std::atomic<std::size_t> failed{0};

 private:
  std::vector<std::jthread> threads_;
};

} // namespace

// The timeout is long, so that a busy machine causes no election of its own.
TEST_CASE("timetable: the leader follows the clock, and the hand-overs fail no put") {
  cluster c("timetable", {.moved_clocks = true, .steady = true});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t first = c.wait_leader();
  const std::size_t by_day = (first + 1) % 3;
  const std::size_t by_night = (first + 2) % 3;
  const std::string day_rule = "Mon-Fri 07:00-19:00 Europe/Berlin=80";
  const std::string night_setting = "priority_at." + c.node_name(by_night) + "=19:00-07:00 Europe/Berlin=80";
  set_hour(c, 5);
  {
    plain_writers writers(c);
    const command_result updated =
        done(c.anywhere({"member", "update", c.node_name(by_day), "--priority-at", day_rule}));
    CHECK(updated.output.contains("priority at " + day_rule));
    CHECK(done(c.at(by_night, {"settings", night_setting})).output.contains(night_setting + "\n"));
    REQUIRE(eventually([&] { return c.wait_leader() == by_day; }, seconds(30)));
    set_hour(c, 17);
    REQUIRE(eventually([&] { return c.wait_leader() == by_night; }, seconds(30)));
    const std::size_t before = writers.acknowledged;
    REQUIRE(eventually([&] { return writers.acknowledged > before + 30; }, seconds(30)));
    CHECK(writers.failed == 0);
  }

  const command_result unknown =
      c.anywhere({"member", "update", "n1", "--priority-at", "07:00-19:00 Europe/Atlantis=80"});
  CHECK(unknown.code != 0);
  CHECK(unknown.errors.contains("the time zone Europe/Atlantis is unknown"));
  c.kill_all();
  c.start_all();
  c.wait_all_healthy();
  CHECK(done(c.anywhere({"settings"})).output.contains(night_setting));
  const command_result cleared = done(c.anywhere({"settings", "priority_at." + c.node_name(by_night) + "=none"}));
  CHECK(!cleared.output.contains(night_setting));
  CHECK(cleared.output.contains(day_rule));
}

} // namespace quorumd::testing::timetable_test
