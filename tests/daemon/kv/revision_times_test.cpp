#include "daemon/kv/revision_times.hpp"

#include <doctest/doctest.h>

namespace quorumd::kv::revision_times_test {

TEST_CASE("a week of writes fits the table, and times blur by a fiftieth of their age at most") {
  constexpr unix_seconds week = 7 * 86'400;
  revision_times t;
  for (unix_seconds s = 2; s <= week; ++s) t.begin(s, revision(s - 1), {}); // revision N is made in second N
  REQUIRE(revision_times::is_sound(t.all(), revision(week)));
  for (unix_seconds age = 1; age < week - 2; age += 1 + age / 9) {
    const time_span its = t.of(revision(week - age));
    CHECK((its.from_s <= week - age && week - age <= its.until_s));
    CHECK(its.until_s - its.from_s <= age / 50);
    CHECK(t.before(week - age, revision(week)) == revision(its.from_s - 1));
  }
}

TEST_CASE("a time is refused if revisions without a time may lie on both sides of it") {
  revision_times t;
  t.begin(100, revision(5), {});
  t.begin(110, revision(6), {});
  t.begin(0, revision(7), {});
  t.begin(200, revision(9), {});
  CHECK(!t.before(100, revision(12)));
  CHECK(t.before(110, revision(12)) == revision(6));
  CHECK(!t.before(150, revision(12)));
  CHECK(t.before(201, revision(12)) == revision(12));
}

TEST_CASE("single deletions add up to a mass deletion, and churn does not") {
  revision_times t;
  revision at(1);
  t.begin(100, at, {});
  for (int n = 0; n != 1000; ++n) t.note_deletion(at = at + 2, 1'001'000, 1'000'000, UINT64_MAX);
  CHECK(t.mass_deletion(0, 999, {}) == nullptr);
  t.begin(200, at, {});
  const revision first = at.next();
  for (std::uint64_t bytes = 1'000'000; bytes > 850'000; bytes -= 1000)
    t.note_deletion(at = at.next(), bytes, bytes - 1000, UINT64_MAX);
  REQUIRE(t.mass_deletion(0, 999, {}) != nullptr);
  CHECK(t.mass_deletion(0, 999, {})->mass_deletion == first);
  CHECK(t.mass_deletion(201, 999, {}) == nullptr);
  CHECK(t.mass_deletion(0, 999, at) == nullptr);
}

} // namespace quorumd::kv::revision_times_test
