#include "daemon/archive/stores/retry_schedule.hpp"
#include "daemon/archive/stores/store_clock.hpp"
#include "tests/coro/manual.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {
namespace {

using namespace std::chrono_literals;
using pauses = std::vector<std::int64_t>;

/// The pauses in milliseconds until a request is given up, if each attempt takes the time of `attempt`.
pauses pauses_for(s3_fault fault, coro::duration budget, std::uint64_t random, std::string_view retry_after = "",
                  coro::duration attempt = 0s) {
  retry_schedule schedule(budget);
  pauses all;
  coro::time_point now;
  while (const auto pause = schedule.pause_after(fault, retry_after, now += attempt, random)) {
    all.push_back(*pause / 1ms);
    now += *pause;
    REQUIRE(all.size() < 100);
  }
  return all;
}

TEST_CASE("the code of a response decides before its status") {
  CHECK(fault_of(503, "SlowDown") == s3_fault::throttled);
  CHECK(fault_of(429, "") == s3_fault::throttled);
  CHECK(fault_of(400, "RequestTimeout") == s3_fault::transient);
  CHECK(fault_of(200, "InternalError") == s3_fault::transient);
  CHECK(fault_of(200, "") == s3_fault::transient);
  CHECK(fault_of(504, "Unknown") == s3_fault::transient);
  CHECK(fault_of(403, "RequestTimeTooSkewed") == s3_fault::wrong_time);
  CHECK(fault_of(400, "ExpiredToken") == s3_fault::stale_credentials);
  CHECK(fault_of(200, "InvalidPart") == s3_fault::permanent);
  for (const unsigned status : {301U, 400U, 403U, 404U, 501U, 507U}) CHECK(fault_of(status, "") == s3_fault::permanent);
}

TEST_CASE("pauses double up to five seconds, and end with the budget") {
  CHECK(pauses_for(s3_fault::transient, 15s, 1000) == pauses{100, 200, 400, 800, 1600, 3200, 5000, 5000});
  CHECK(pauses_for(s3_fault::transient, 1s, 0) == pauses{50, 100, 200, 400, 800});
  CHECK(pauses_for(s3_fault::throttled, 10s, 1000) == pauses{500, 1000, 2000, 4000, 5000});
}

TEST_CASE("a store that has never answered gets two seconds, and a silent one four attempts") {
  CHECK(pauses_for(s3_fault::unreachable, 60s, 1000) == pauses{100, 200, 400, 800, 1600});
  CHECK(pauses_for(s3_fault::unreachable, 60s, 1000, "", 15s) == pauses{100, 200, 400});
}

TEST_CASE("Retry-After lengthens a pause, but not beyond the budget") {
  CHECK(pauses_for(s3_fault::transient, 10s, 1000, "3") == pauses{3000, 3000, 3000, 1000});
  CHECK(pauses_for(s3_fault::transient, 10s, 1000, "4000000000") == pauses{10'000, 200, 400});
  for (const char* const odd : {"-1", "Fri, 24 May 2013 00:00:00 GMT", "99999999999999999999"})
    CHECK(pauses_for(s3_fault::transient, 0s, 1000, odd) == pauses{100, 200, 400});
}

TEST_CASE("a correction gets one more attempt, and a refusal none") {
  CHECK(pauses_for(s3_fault::wrong_time, 60s, 0) == pauses{0});
  CHECK(pauses_for(s3_fault::stale_credentials, 60s, 0) == pauses{0});
  CHECK(pauses_for(s3_fault::permanent, 60s, 0).empty());
}

TEST_CASE("the clock follows a store that is far from a signature's time") {
  coro::test::virtual_clock local;
  local.advance(10h);
  store_clock clock(local);
  const std::uint64_t signed_ms = clock.unix_ms();
  for (const char* const date : {"Thu, 01 Jan 1970 10:01:00 GMT", "", "soon", "infinite-future", "infinite-past"})
    CHECK_FALSE(clock.correct(date, signed_ms));
  CHECK(clock.unix_ms() == signed_ms);
  for (int concurrent = 0; concurrent != 2; ++concurrent)
    CHECK(clock.correct("Thu, 01 Jan 1970 01:00:00 GMT", signed_ms));
  local.advance(1s);
  CHECK(clock.unix_ms() == 3'601'000);
}

} // namespace
} // namespace quorumd::archive
