#include "daemon/node/keyspace/tenants/tenant_allowance.hpp"
#include "daemon/node/keyspace/tenants/tenant_stores.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace quorumd::node::tenant_allowance_test {

TEST_CASE("a keyspace's sessions count against its quota from their admission on, unless they are lost") {
  const auto store = new_tenant_store({}, {.name = "blue", .settings = {.quota_bytes = client::keyspace_quota_least}});
  const kv::command open = kv::open_session{.nonce = 1, .idle_ms_max = 60'000};
  tenant_allowance allowance;
  coro::time_point now;
  const auto admitted = [&] {
    int count = 0;
    while (count != 1000 && !allowance.admit(*store, open, 50, now, now)) ++count;
    return count;
  };
  CHECK(admitted() == 32);
  REQUIRE(store->apply(store->applied().next(), open).has_value());
  allowance.applied(open, 50);
  CHECK(admitted() == 0);
  now += std::chrono::minutes(1);
  CHECK(admitted() == 31);
}

} // namespace quorumd::node::tenant_allowance_test
