#include "daemon/ledger/charter.hpp"

#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::ledger {
namespace {

/// After the change, the objection to a good charter has these words, and no member decodes the charter.
void objects(std::string_view words, void (*change)(charter&)) {
  charter c = test::toy_charter();
  change(c);
  const std::string why = objection_to(c).value().text;
  CHECK_MESSAGE(why.contains(words), why, " lacks: ", std::string(words));
  CHECK_FALSE(decode_charter(encode(c)).has_value());
}

} // namespace

TEST_CASE("a charter has 4 to 16 distinct members") {
  CHECK_FALSE(objection_to(test::toy_charter(4)));
  CHECK_FALSE(objection_to(test::toy_charter(16)));
  objects("this one has 3", [](charter& c) { c = test::toy_charter(3); });
  objects("this one has 17", [](charter& c) { c = test::toy_charter(17); });
  objects("two members have the name a", [](charter& c) { c.members[2].name = "a"; });
  objects("a and c have the same key", [](charter& c) { c.members[2].key = c.members[0].key; });
  objects("a and c have the same address", [](charter& c) { c.members[2].address = c.members[0].address; });
  objects("needs a name, a key", [](charter& c) { c.members[2].key = {}; });
  objects("needs a name, a key", [](charter& c) { c.members[2].name = "c\n"; });
  objects("a prefix of b", [](charter& c) { c.members[1].prefixes.emplace_back(prefix_bytes_max + 1, 'p'); });
}

TEST_CASE("no member holds a third in any row of the timetable") {
  charter good = test::toy_charter();
  good.weights = {{3, 3, 3, 1}};
  CHECK_FALSE(objection_to(good));
  objects("a holds 1 of 3", [](charter& c) { c.weights = {{1, 1, 1, 0}}; });
  objects("holds 0 of 0", [](charter& c) { c.weights = {{0, 0, 0, 0}}; });
  objects("in row 2 of the weights, c holds 3 of 9", [](charter& c) {
    c.weights.push_back({2, 2, 3, 2});
    c.period_ms = 1000;
  });
  objects("a weight above", [](charter& c) { c.weights[0].assign(4, weight_max + 1); });
  objects("one weight for each member", [](charter& c) { c.weights[0].pop_back(); });
  objects("1 to 256 rows", [](charter& c) { c.weights.clear(); });
  objects("has no period", [](charter& c) { c.period_ms = 1000; });
  objects("needs a period", [](charter& c) { c.weights.push_back({1, 1, 1, 1}); });
}

TEST_CASE("a charter needs a name, a serial number, a known level and sound settings") {
  objects("needs a name", [](charter& c) { c.name.clear(); });
  objects("start at 1", [](charter& c) { c.serial = 0; });
  objects("hash of the first", [](charter& c) { c.serial = 2; });
  objects("does not know level", [](charter& c) { ++c.level; });
  objects("half of the quota", [](charter& c) { c.settings.quota_bytes = c.settings.history_bytes_max; });
  objects("16KiB apart", [](charter& c) { c.snapshot_every_bytes = snapshot_bytes_least - 1; });
  objects("larger than 64KiB", [](charter& c) { c.members[0].prefixes.assign(256, std::string(256, 'p')); });
}

TEST_CASE("a charter survives its encoding, and no part of the encoding is a charter") {
  charter c = test::successor_of(test::toy_charter());
  c.backup[3] = std::byte{9};
  c.weights.push_back({2, 3, 3, 2});
  c.period_ms = 5000;
  c.settings.keep_revisions = 77;
  const bytes encoded = encode(c);
  CHECK(decode_charter(encoded) == c);
  CHECK(serial_in(encoded) == 2);
  for (std::size_t size = 0; size < encoded.size(); ++size)
    REQUIRE_FALSE(decode_charter(std::span(encoded).first(size)).has_value());
}

} // namespace quorumd::ledger
