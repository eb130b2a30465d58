#include "consensus/hotstuff/fetch_plan.hpp"

#include <doctest/doctest.h>

#include <cstdint>

namespace quorumd::hotstuff {
namespace {

/// The other six of seven members seem to be ahead.
struct fetch_rig {
  fetch_rig() {
    for (std::uint64_t n = 1; n <= 7; ++n) members.seats.push_back({node_id(n), {}, 1});
    suspect_all();
  }
  void suspect_all() {
    for (std::uint64_t n = 1; n <= 6; ++n) plan.suspect(node_id(n));
  }
  int questions_within(millis length) {
    int asked = 0;
    for (const millis end = now + length; now < end; now += millis(10)) asked += plan.next(now) ? 1 : 0;
    return asked;
  }

  committee members;
  fetch_plan plan{members, millis(250)};
  millis now{100'000};
};

} // namespace

TEST_CASE("a member behind a slow link asks until a correct member owes an answer, and then one at a time") {
  fetch_rig r;
  CHECK(r.questions_within(millis(5000)) == 3);
  for (std::uint64_t n = 1; n <= 3; ++n) r.plan.answered(node_id(n), n == 1, r.now);
  r.suspect_all();
  CHECK(r.questions_within(millis(5000)) == 2); // the one that has helped waits for nobody
}

TEST_CASE("slow answers of members with less than a third of the weight do not delay later questions") {
  fetch_rig r;
  REQUIRE(r.questions_within(millis(300)) == 2);
  r.now += millis(8000);
  for (std::uint64_t n = 1; n <= 2; ++n) r.plan.answered(node_id(n), false, r.now);
  CHECK(r.questions_within(millis(600)) == 3);
}

} // namespace quorumd::hotstuff
