#include "tests/sim/checkers/list_checker.hpp"

#include <doctest/doctest.h>

namespace list_checker_test {

using namespace quorumd::sim;

namespace {

seen_change change(const char* key, std::uint64_t mod, std::uint64_t number, std::uint64_t create) {
  return {.key = key, .is = {.value = mod, .create = create, .mod = mod, .number = number}, .prev = {}};
}

} // namespace

TEST_CASE("lists: exactly the keys at the revision are correct") {
  change_history h;
  const seen_change a = change("a", 2, 1, 2);
  const seen_change b = change("b", 3, 1, 3);
  const seen_change newer = change("a", 4, 2, 2);
  REQUIRE(h.add(2, {a}).empty());
  REQUIRE(h.add(3, {b}).empty());
  REQUIRE(h.add(4, {newer}).empty());
  REQUIRE(h.add(5, {{.key = "b", .is = {.mod = 5}, .prev = {}}}).empty());
  const watch_wish all{.key = "a", .end = "z"};
  const auto listed = [&](std::uint64_t at, std::vector<seen_change> got) { return why_not_listed(h, all, at, got); };
  CHECK(listed(3, {a, b}).empty());
  CHECK(listed(5, {newer}).empty());
  CHECK(listed(4, {a, b}).contains("was a put of a, version 2")); // old data
  CHECK(listed(3, {b}).contains("a, version 1"));                 // missing
  CHECK(listed(3, {a}).contains("is missing"));
  CHECK(listed(5, {newer, b}).contains("did not exist"));
  CHECK(listed(9, {}).contains("not committed"));
}

} // namespace list_checker_test
