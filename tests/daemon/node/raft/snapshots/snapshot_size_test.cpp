#include "daemon/node/raft/snapshots/snapshot_size.hpp"

#include <doctest/doctest.h>

namespace quorumd::node {

TEST_CASE("a snapshot of values that do not pack needs their size, and the last file's excess") {
  snapshot_size size;
  CHECK(size.needed_bytes({.memory_bytes = 100, .plain_bytes = 100}, 5000) == 100);
  size.written({.memory_bytes = 100, .plain_bytes = 100}, 130);
  CHECK(size.needed_bytes({.memory_bytes = 200, .plain_bytes = 200}, 5000) == 230);
  size.failed({.memory_bytes = 200, .plain_bytes = 200}, 210);
  CHECK(size.excess_bytes() == 30);
  size.failed({.memory_bytes = 200, .plain_bytes = 200}, 260);
  CHECK(size.excess_bytes() == 60);
}

TEST_CASE("repeated bases grow with the memory, up to all that packing saves") {
  constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  snapshot_size size;
  size.written({.memory_bytes = 10 * mib, .plain_bytes = 200 * mib}, 50 * mib);
  CHECK(size.repeated_bytes({.memory_bytes = 20 * mib, .plain_bytes = 400 * mib}) == 80 * mib);
  CHECK(size.repeated_bytes({.memory_bytes = 20 * mib, .plain_bytes = 30 * mib}) == 10 * mib);
  size.written({.memory_bytes = 10 * mib, .plain_bytes = 10 * mib}, 50 * mib); // long keys
  CHECK(size.repeated_bytes({.memory_bytes = 20 * mib, .plain_bytes = 400 * mib}) == 0);
}

TEST_CASE("a snapshot of packed values needs the last file and the log since, up to their full size") {
  const snapshot_size::stores packed{.memory_bytes = 100, .plain_bytes = 1000};
  snapshot_size size;
  size.loaded(30);
  CHECK(size.needed_bytes(packed, 0) == 100);
  CHECK(size.needed_bytes(packed, 400) == 430);
  CHECK(size.needed_bytes(packed, 5000) == 1000);
}

} // namespace quorumd::node
