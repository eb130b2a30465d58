#include "tests/sim/checkers/service_checker.hpp"

#include <doctest/doctest.h>

namespace service_checker_test {

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;

namespace {

/// Three connected voters without a leader.
struct three {
  service_checker checker{1s};
  service_checker::sight s{.voters = 3, .working = 0b111, .hears = {0b110, 0b101, 0b011}};
  coro::time_point now;

  complaint go_on(coro::duration length) {
    for (const coro::time_point until = now + length; now < until;) {
      now += 5ms;
      if (complaint wrong = checker.look(s, now); !wrong.empty()) return wrong;
    }
    return {};
  }
};

} // namespace

TEST_CASE("a stable majority without a leader is an error after a while") {
  three t;
  CHECK(t.go_on(1s).empty());
  CHECK(t.go_on(50ms).ends_with("there was no leader"));
}

TEST_CASE("a majority is enough, whatever happens to the others") {
  three t;
  t.s.working = 0b101;
  t.s.hears[1] = 0;
  CHECK(t.go_on(500ms).empty());
  t.s.working = 0b111;
  ++t.s.disturbed[1];
  CHECK(t.go_on(550ms).starts_with("n1 n3 work"));
}

TEST_CASE("a majority that changes gets the full time again") {
  three t;
  CHECK(t.go_on(900ms).empty());
  SUBCASE("one voter restarted, so only two are unchanged") {
    t.s.hears = {0b010, 0b001, 0};
    ++t.s.disturbed[0];
  }
  SUBCASE("one voter does not hear another") {
    t.s.hears = {0, 0, 0};
    CHECK(t.go_on(5ms).empty());
    t.s.hears = {0b110, 0b101, 0b011};
  }
  SUBCASE("one voter was paused") {
    t.s.working = 0b100;
    CHECK(t.go_on(5ms).empty());
    t.s.working = 0b111;
  }
  CHECK(t.go_on(1s).empty());
  CHECK_FALSE(t.go_on(50ms).empty());
}

TEST_CASE("a leader must also commit its entries") {
  three t;
  t.s.leads = true;
  CHECK(t.go_on(5s).empty());
  t.s.waits = true;
  for (int i = 0; i < 5; ++i) {
    ++t.s.committed;
    CHECK(t.go_on(900ms).empty());
  }
  CHECK(t.go_on(150ms).ends_with("no waiting entry was committed"));
}

TEST_CASE("without a majority no leader is expected") {
  three t;
  t.s.hears = {0, 0, 0};
  CHECK(t.go_on(5s).empty());
  CHECK(t.checker.longest() == 0s);
}

} // namespace service_checker_test
