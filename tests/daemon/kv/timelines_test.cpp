#include "daemon/kv/timelines.hpp"

#include <doctest/doctest.h>

namespace quorumd::kv::timelines_test {
namespace {

ancestry::verdict verdict_of(const timelines& t, std::uint64_t id, std::uint64_t at, std::uint64_t current) {
  return t.trace({timeline_id(id), revision(at)}, revision(current)).is;
}

} // namespace

TEST_CASE("a history that went back knows where it has left its timeline") {
  using enum ancestry::verdict;
  timelines t;
  t.begin(timeline_id(1), revision(1));
  t.begin(timeline_id(2), revision(10));
  CHECK(verdict_of(t, 2, 15, 20) == own);
  t.cut_after(revision(7));
  CHECK(verdict_of(t, 1, 8, 7) == forked);
  t.begin(timeline_id(3), revision(7));
  CHECK(t.trace({}, revision(7)).fork == revision(7));
  CHECK(verdict_of(t, 1, 7, 99) == own);
  CHECK(verdict_of(t, 1, 8, 99) == forked);
  CHECK(verdict_of(t, 2, 15, 99) == foreign);
  CHECK(t.trace({timeline_id(1), revision(9)}, revision(99)).fork == revision(7));
}

TEST_CASE("a leader of an earlier version ends a timeline, and its revisions are unknown") {
  using enum ancestry::verdict;
  timelines t;
  t.begin(timeline_id(1), revision(5));
  t.begin({}, revision(10));
  CHECK_FALSE(t.of(revision(20)));
  t.begin(timeline_id(2), revision(20));
  t.begin(timeline_id(3), revision(20));
  CHECK(t.of(revision(20)) == timeline_id(2));
  CHECK(verdict_of(t, 1, 11, 20) == forked);
  CHECK(verdict_of(t, 9, 11, 20) == unknown);
  CHECK(verdict_of(t, 9, 3, 20) == unknown);
}

TEST_CASE("only leaders that write fill the table, and a dropped timeline is not trusted") {
  timelines t;
  t.begin(timeline_id(1), revision(1));
  for (std::uint64_t n = 2; n != 2000; ++n) t.begin(timeline_id(n), revision(5));
  CHECK(t.all().size() == 2);
  for (std::uint64_t n = 2000; n != 4000; ++n) t.begin(timeline_id(n), revision(n));
  CHECK(timelines::is_sound(t.all(), revision(4000)));
  CHECK_FALSE(timelines::is_sound(t.all(), revision(3000)));
  CHECK(verdict_of(t, 1, 5, 4000) == ancestry::verdict::foreign);
}

} // namespace quorumd::kv::timelines_test
