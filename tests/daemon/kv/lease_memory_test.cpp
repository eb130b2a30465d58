#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace quorumd::kv::test::lease_memory_test {

// The memory of an ended lease is freed in small steps, but faster than large leases can end.
TEST_CASE("large leases that are granted again and again leave little behind") {
  machine m;
  std::vector<std::string> keys;
  for (int i = 0; i < 64 * 64; ++i) keys.push_back("k" + std::to_string(i));
  txn all;
  for (std::size_t i = 0; i < keys.size(); i += 64) {
    txn some;
    for (std::size_t n = 0; n < 64; ++n)
      some.success.push_back({put{.key = keys[i + n], .value = "v", .lease = lease_id(7)}});
    all.success.push_back({std::move(some)});
  }
  for (int round = 0; round < 40; ++round) {
    m(grant_lease{.id = lease_id(7), .ttl_s = 60});
    m(all);
    REQUIRE(m.s.leases().keys(lease_id(7), {}, keys.size() + 1).size() == keys.size());
    m(revoke_lease{lease_id(7)});
  }
  CHECK(m.s.leases().left_behind() < 4 * keys.size());
  for (int i = 0; i < 100; ++i) m(put{.key = "a", .value = "v"});
  CHECK(m.s.leases().left_behind() == 0);
}

} // namespace quorumd::kv::test::lease_memory_test
