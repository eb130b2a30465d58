#include "daemon/protocol/timetable.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

namespace quorumd::client::timetable_test {
namespace {

using namespace std::chrono;

/// The priority at that time in UTC; -1 if no rule applies.
int priority_by(const std::string& text, year_month_day day, minutes time) {
  const auto read = timetable::parse(text);
  REQUIRE(std::holds_alternative<timetable>(read));
  REQUIRE_FALSE(std::get<timetable>(read).missing_zone());
  const auto found = std::get<timetable>(read).priority_at((sys_days(day) + time).time_since_epoch());
  return found ? *found : -1;
}

std::string timetable_mistake(const std::string& text) {
  const auto read = timetable::parse(text);
  return std::holds_alternative<std::string>(read) ? std::get<std::string>(read) : "no mistake";
}

constexpr year_month_day a_friday = 2030y / January / 4;
constexpr year_month_day a_saturday = 2030y / January / 5;

} // namespace

TEST_CASE("timetable: a span includes its first minute, excludes its end, and follows daylight saving time") {
  const std::string rule = "07:00-19:00 Europe/Berlin=80";
  CHECK(priority_by(rule, a_friday, 5h + 59min) == -1);
  CHECK(priority_by(rule, a_friday, 6h) == 80);
  CHECK(priority_by(rule, a_friday, 17h + 59min) == 80);
  CHECK(priority_by(rule, a_friday, 18h) == -1);
  CHECK(priority_by(rule, 2030y / July / 1, 5h) == 80);
  CHECK(priority_by(rule, 2030y / July / 1, 17h) == -1);
}

TEST_CASE("timetable: a span over midnight belongs to the day on which it begins") {
  for (const std::string days : {"Fri", "wednesday-friday", "Sun-Fri", "Mon,Fri", "2030-01-04"}) {
    const std::string rule = days + " 22:00-2:00 UTC=0";
    CHECK(priority_by(rule, a_friday, 23h) == 0);
    CHECK(priority_by(rule, a_saturday, 1h) == 0);
    CHECK(priority_by(rule, a_saturday, 2h) == -1);
    CHECK(priority_by(rule, a_saturday, 23h) == -1);
  }
  CHECK(priority_by("2030-01-04 22:00-02:00 UTC=0", 2030y / January / 11, 23h) == -1);
}

TEST_CASE("timetable: the first rule that applies counts") {
  const std::string rules = "Sat 02:00-04:00 UTC=0; 00:00-24:00 UTC = 80";
  CHECK(priority_by(rules, a_saturday, 3h) == 0);
  CHECK(priority_by(rules, a_saturday, 23h + 59min) == 80);
  CHECK(priority_by(rules, a_friday, 3h) == 80);
}

TEST_CASE("timetable: each mistake is named") {
  CHECK(timetable_mistake("").starts_with("expected [DAYS]"));
  CHECK(timetable_mistake("07:00-19:00=80").starts_with("expected [DAYS]"));
  CHECK(timetable_mistake("07:00-19:00 UTC=80;").starts_with("expected [DAYS]"));
  for (const std::string span : {"7-19", "07:00-25:00", "07:60-19:00", "24:00-01:00", "-1:00-19:00", "07:00"})
    CHECK(timetable_mistake(span + " UTC=80").starts_with("expected times"));
  for (const std::string days : {"Mo", "Mon-Wed-Fri", "Mon,", "2030-02-30"})
    CHECK(timetable_mistake(days + " 07:00-19:00 UTC=80").starts_with("expected days"));
  for (const std::string zone : {"/etc/passwd", "../etc", "Europe/../UTC", "file:UTC"})
    CHECK(timetable_mistake("07:00-19:00 " + zone + "=80").starts_with("expected a time zone"));
  for (const std::string priority : {"101", "-1", "", "high"})
    CHECK(timetable_mistake("07:00-19:00 UTC=" + priority).starts_with("expected a priority"));
  CHECK(timetable_mistake("07:00-07:00 UTC=80").ends_with("A whole day is 00:00-24:00"));
  CHECK(timetable_mistake("07:00–19:00 UTC=80").ends_with("plain hyphen between the times"));
  CHECK(timetable_mistake(std::string(513, ' ')) == "a timetable has at most 512 bytes");
}

} // namespace quorumd::client::timetable_test
