#include "daemon/replication/link/mode_rule.hpp"
#include "daemon/replication/link/pace.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::link {
namespace {

using namespace std::chrono_literals;

/// One event every five seconds: `.` a check in time, `s` a slow one, `n` one before the copy has caught up, `b` one
/// that finds it behind, `x` no answer, `r` a refusal, `w` a write. Returns the first letters of the modes after them.
std::string modes_after(std::string_view events) {
  using enum mode_rule::standing;
  mode_rule rule(5s);
  coro::time_point now;
  std::string modes;
  for (const char e : events) {
    now += 5s;
    if (e == 'x')
      rule.failed(now, "silence");
    else if (e == 'r')
      rule.refused(now, "refusal");
    else if (e == 'w')
      rule.wrote();
    else
      rule.checked(now, e == 's' ? 1001ms : 900ms, e == 'n' ? near : e == 'b' ? behind : caught_up);
    modes += client::name_of(rule.mode())[0];
  }
  return modes;
}

} // namespace

TEST_CASE("a link's mode gets worse at once, and better after a calm time") {
  CHECK(modes_after(".......nsxx.xxx.") == "ssssssggsssssscs");
  CHECK(modes_after("nnnnnnnn.b") == "ssssssssgs");
  CHECK(modes_after(".......r..w.") == "ssssssgccccs");
  CHECK(modes_after("x.") == "cs");
}

TEST_CASE("a line that fails whenever its link is good does not make the mode flap") {
  std::string events;
  for (int i = 0; i < 100; ++i) events += "........x";
  CHECK(std::ranges::count(modes_after(events), 'g') <= 4);
  CHECK(modes_after(events + std::string(100, '.')).back() == 'g');
}

TEST_CASE("calls follow the width of a line, and not its length") {
  for (const std::chrono::milliseconds round_trip : {1ms, 600ms, 3000ms}) {
    pace p(65'536, 1 << 20, 5s);
    p.answered(round_trip);
    const auto move = [&](std::size_t bytes_a_second) {
      for (int i = 0; i < 6; ++i)
        p.moved(p.bytes(), round_trip + std::chrono::milliseconds(p.bytes() * 1000 / bytes_a_second));
    };
    move(8000);
    CHECK((p.bytes() >= 15'000 && p.bytes() <= 50'000));
    const coro::duration limit = p.limit();
    p.timed_out();
    CHECK(p.limit() == 2 * limit);
    move(10'000'000);
    CHECK((p.bytes() == 1 << 20 && p.limit() == limit));
  }
}

} // namespace quorumd::link
