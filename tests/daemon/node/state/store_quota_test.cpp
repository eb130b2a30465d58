#include "daemon/node/state/store_quota.hpp"

#include "tests/daemon/node/node_world.hpp"

#include <string>
#include <vector>

namespace quorumd::node::test::store_quota_test {
namespace {

struct quota_rig : state_world {
  static constexpr std::uint64_t limit = 2 * kv::history_bytes_least;
  std::vector<bool> told;
  store_quota quota{state, *this};

  void quota_nearly_used(bool is, std::uint64_t, std::uint64_t) override { told.push_back(is); }
  void set() { apply(kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = limit}); }
  /// Makes the store take so many percent of its quota.
  void fill(std::size_t percent) {
    for (int i = 0; i < 10; ++i)
      apply(kv::put{.key = "k" + std::to_string(i), .value = std::string(limit / 1000 * percent, 'v')});
    apply(kv::compact{state.store().current()});
    while (state.store().compact_step(1000)) {
    }
    quota.maintain();
  }
};

} // namespace

TEST_CASE("store quota: without one everything fits; with one, what exceeds it does not") {
  quota_rig r;
  CHECK_FALSE(quota_objection(r.state.store(), std::uint64_t{1} << 40));
  r.set();
  CHECK_FALSE(quota_objection(r.state.store(), quota_rig::limit / 2));
  CHECK(quota_objection(r.state.store(), quota_rig::limit + 1).value().message({}).contains("storage.quota_bytes"));
}

// Frequent changes around the limit must not fill the log of events.
TEST_CASE("store quota: the observer learns once that it is nearly used, and once that it is not") {
  quota_rig r;
  r.set();
  r.fill(10);
  CHECK(r.told.empty());
  r.fill(85);
  r.fill(78); // below four fifths, above three quarters
  r.fill(85);
  CHECK(r.quota.is_nearly_used());
  CHECK(r.told == std::vector{true});
  r.fill(10);
  CHECK(r.told == std::vector{true, false});
}

TEST_CASE("store quota: history delays a put, but refuses none and raises no alarm") {
  quota_rig r;
  r.set();
  for (int round = 0; round < 2; ++round)
    for (int i = 0; i < 55; ++i)
      r.apply(kv::put{.key = std::to_string(i), .value = std::string(quota_rig::limit / 100, 'v')});
  r.quota.maintain();
  CHECK(must_wait_for_quota(r.state.store(), 0));
  CHECK_FALSE(quota_objection(r.state.store(), 1));
  CHECK_FALSE(r.quota.is_full());
  CHECK_FALSE(r.quota.is_nearly_used());
}

} // namespace quorumd::node::test::store_quota_test
