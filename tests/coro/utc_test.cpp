#include "coro/utc.hpp"

#include <doctest/doctest.h>

TEST_CASE("a calendar time is written as ISO 8601 does, in UTC") {
  using quorumd::coro::utc_text;
  CHECK(utc_text(0) == "1970-01-01T00:00:00Z");
  CHECK(utc_text(1'709'251'199'999) == "2024-02-29T23:59:59Z");
  CHECK(utc_text(4'102'444'800'000) == "2100-01-01T00:00:00Z");
}

TEST_CASE("every form of a calendar time") {
  using quorumd::coro::utc_text;
  using enum quorumd::coro::time_form;
  constexpr std::uint64_t at = 1'709'168'523'045;
  CHECK(utc_text(at, iso_ms) == "2024-02-29T01:02:03.045Z");
  CHECK(utc_text(at, readable) == "2024-02-29 01:02:03 UTC");
  CHECK(utc_text(at, readable_ms) == "2024-02-29 01:02:03.045 UTC");
  CHECK(utc_text(at, compact) == "20240229T010203Z");
  CHECK(utc_text(at, file_name_ms) == "2024-02-29T010203.045Z");
  CHECK(utc_text(0, iso_ms) == "1970-01-01T00:00:00.000Z");
  CHECK(utc_text(UINT64_MAX) == "9999-12-31T23:59:59Z");
  CHECK(utc_text(std::chrono::system_clock::time_point(std::chrono::seconds(-1))) == "1969-12-31T23:59:59Z");
}
