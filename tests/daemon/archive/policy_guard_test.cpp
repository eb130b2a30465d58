#include "daemon/archive/core/policy_guard.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {

using namespace std::chrono_literals;

namespace {

std::chrono::milliseconds retention_after(std::chrono::milliseconds kept, std::optional<std::chrono::days> option) {
  const archiver_options o{.keep = option};
  policy_guard guard(o);
  REQUIRE(guard.admit({.kept = kept}, "c").has_value());
  return guard.own().keep;
}

} // namespace

TEST_CASE("an archive without a record keeps the retention that its snapshots show") {
  using std::chrono::days;
  CHECK(retention_after(0s, {}) == days(7));
  CHECK(retention_after(days(7) + 10min, {}) == days(7));
  CHECK(retention_after(days(30) - 6h, {}) == days(30));
  // Its store may have refused all removals, and an upgrade with the same options must start.
  CHECK(retention_after(days(30), days(3)) == days(3));
}

TEST_CASE("a policy is read as it was written, and damage is noticed") {
  const policy written{.cluster_name = "production", .keep = for_ever, .recipients = {age_key{1}, age_key{2}}};
  const std::string bytes = written.encode();
  const policy read = policy::decode(bytes).value();
  CHECK(read.cluster_name == written.cluster_name);
  CHECK(read.keep == written.keep);
  CHECK(read.recipients == written.recipients);
  for (std::size_t at = 0; at != bytes.size(); ++at) {
    std::string flipped = bytes;
    flipped[at] ^= 1;
    CHECK_FALSE(policy::decode(flipped).has_value());
    CHECK_FALSE(policy::decode(bytes.substr(0, at)).has_value());
  }
  CHECK_FALSE(policy::decode(policy{.keep = 0ms}.encode()).has_value());
}

} // namespace quorumd::archive
