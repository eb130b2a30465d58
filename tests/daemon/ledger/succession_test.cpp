#include "daemon/ledger/succession.hpp"

#include "daemon/ledger/book.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>

namespace quorumd::ledger {

TEST_CASE("a wrong digit in a proven key is refused, and an unproven key can be corrected") {
  const charter now = test::toy_charter();
  for (std::size_t at = 0; at < now.members[0].key.size(); ++at) {
    charter next = test::successor_of(now);
    const auto judge = [&](bool is_proven) {
      return objection_to_successor(now, next, next.first, 0, [=](const charter_member&) { return is_proven; });
    };
    next.members[0].key[at] ^= std::byte{1};
    CHECK(judge(true).value().about == objection::topic::keys);
    CHECK_FALSE(judge(false));
    next.members[1].key[at] ^= std::byte{1};
    CHECK(judge(false).value().about == objection::topic::weights);
  }
}

TEST_CASE("similar keys in the charter in force block no successor") {
  charter now = test::toy_charter();
  now.members[1].key = now.members[0].key;
  now.members[1].key[0] ^= std::byte{1};
  charter next = test::successor_of(now);
  SUBCASE("both stay") {}
  SUBCASE("one is replaced") {
    next.members[1] = test::toy_member(4);
  }
  CHECK_FALSE(objection_to_successor(now, next, next.first, 0, [](const charter_member&) { return true; }));
}

TEST_CASE("withdrawals stop an approved charter at every level, and never form a quorum") {
  for (std::uint16_t level = first_level; level <= newest_level; ++level) {
    charter now = test::toy_charter();
    now.level = level;
    book kept(test::toy_hashes, now);
    test::toy_chain chain;
    const auto approve = [&](std::size_t seat, const bytes& encoded) {
      CHECK_FALSE(kept.take(*chain.block({chain.batch(seat, 100, test::body_of({}, encoded))})).unknown_charter);
    };
    for (std::size_t seat = 0; seat < 3; ++seat) approve(seat, encode(test::successor_of(now)));
    REQUIRE(kept.delayed().has_value());
    for (std::size_t seat = 0; seat < 4; ++seat) {
      approve(seat, withdrawal(2, test::toy_member(seat).id()));
      CHECK_FALSE(kept.delayed().has_value());
    }
  }
}

} // namespace quorumd::ledger
