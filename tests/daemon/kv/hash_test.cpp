#include "daemon/kv/version.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <set>

namespace quorumd::kv::test::hash_test {

// Snapshots contain the hashes, and members compare them. So they must have these values on every compiler, processor
// and version of the library.
TEST_CASE("the hashes are part of the format") {
  const version_parts v{.value = "value", .create = revision(3), .mod = revision(4), .sub = 1, .number = 2};
  CHECK(version_hash("key", v) == 0xe8499c0c3d48c62d);

  machine m;
  m(put{.key = "a", .value = "1"});
  CHECK(m.s.content_hash() == 0x11f4d66cf2815673);
}

// Versions that differ in any part have different hashes, even if only the border between key and value differs.
TEST_CASE("every part of a version counts") {
  std::set<std::uint64_t> seen;
  const auto add = [&](std::string_view key, std::string_view value, std::uint64_t create, std::uint64_t mod,
                       std::uint32_t sub, std::uint64_t number, std::uint64_t lease) {
    const version_parts v{value, revision(create), revision(mod), sub, number, lease_id(lease)};
    CHECK(seen.insert(version_hash(key, v)).second);
  };
  add("ab", "c", 2, 3, 0, 1, 0);
  add("a", "bc", 2, 3, 0, 1, 0);
  add("abc", "", 2, 3, 0, 1, 0);
  add("ab", "d", 2, 3, 0, 1, 0);
  add("ab", "c", 3, 2, 0, 1, 0);
  add("ab", "c", 2, 3, 1, 0, 0);
  add("ab", "c", 2, 3, 1, 1, 0);
  add("ab", "c", 2, 3, 0, 2, 0);
  add("ab", "c", 2, 3, 0, 1, 1);
}

} // namespace quorumd::kv::test::hash_test
