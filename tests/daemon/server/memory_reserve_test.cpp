#include "daemon/telemetry/profile/memory_reserve.hpp"

#include <doctest/doctest.h>

namespace memory_reserve_test {

using quorumd::profile::memory_reserve;

namespace {

constexpr std::size_t mebibyte = std::size_t{1} << 20;

/// The free bytes after 100 readings, between which the process takes and returns `swing` bytes in turn.
std::size_t left_of(std::size_t free_bytes, std::size_t swing) {
  memory_reserve reserve;
  for (int reading = 0; reading < 100; ++reading) {
    const std::size_t taken = reading % 2 == 0 ? swing : 0;
    const std::size_t surplus = reserve.surplus(free_bytes - taken);
    REQUIRE(surplus <= memory_reserve::step_bytes);
    free_bytes -= surplus;
    if (surplus != 0) reserve.released(free_bytes - taken);
  }
  return free_bytes;
}

} // namespace

TEST_CASE("free memory: a busy process keeps a reserve, and a calm one returns nearly all, in steps") {
  CHECK(left_of(100 * mebibyte, 3 * mebibyte) == 32 * mebibyte);
  CHECK(left_of(20 * mebibyte, 3 * mebibyte) == 20 * mebibyte);
  CHECK(left_of(100 * mebibyte, mebibyte / 2) == mebibyte);
  CHECK(left_of(100 * mebibyte, 0) == mebibyte);
}

} // namespace memory_reserve_test
