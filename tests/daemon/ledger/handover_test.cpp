#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <vector>

namespace quorumd::ledger {
namespace {

/// After each block, the book is written and read again.
struct pledge_rig {
  explicit pledge_rig(const charter& c)
      : kept(test::toy_hashes, c) {}

  book::outcome take(std::size_t seat, std::uint64_t ms, const bytes& said = {}) {
    hotstuff::block b = *chain.block({chain.batch(seat, ms, test::body_of({}, said))});
    b.at.view = view;
    const book::outcome out = kept.take(b);
    hotstuff::byte_writer w;
    kept.write(w);
    hotstuff::byte_reader from(w.view());
    kept = book::read(test::toy_hashes, from).value();
    REQUIRE(from.whole());
    return out;
  }
  /// The second member passes the pledges on. Returns whether they end the epoch.
  bool pledge(const std::vector<std::size_t>& seats, std::uint64_t ms) {
    return take(1, ms, encode(test::pledges_of(seats, kept, ms))).ends_epoch;
  }
  void endorse(std::initializer_list<std::size_t> seats, std::uint64_t ms) {
    for (const std::size_t seat : seats) clocks({seat}, ms, encode(test::endorsed_by(seat, kept)));
  }
  void clocks(std::initializer_list<std::size_t> seats, std::uint64_t ms, const bytes& said = {}) {
    for (const std::size_t seat : seats) REQUIRE_FALSE(take(seat, ms, said).ends_epoch);
  }
  bool rejoin(std::size_t seat, std::uint64_t ms, hotstuff::view_number in) {
    return take(seat, ms, encode(annex{.rejoins = {{kept.anchor().members.epoch, in}}})).ends_epoch;
  }

  test::toy_chain chain;
  book kept;
  hotstuff::view_number view{1};
};

/// The fifth member takes the place of the first after 100 s.
charter turning() {
  charter c = test::toy_charter(5);
  c.weights = {{1, 1, 1, 1, 0}, {0, 1, 1, 1, 1}};
  c.period_ms = 100'000;
  return c;
}

} // namespace

TEST_CASE("a row needs the pledges of a quorum of its weights in one batch, and clocks are not enough") {
  pledge_rig r(turning());
  r.clocks({0, 1, 2, 3, 4}, 100'000);
  CHECK_FALSE(r.pledge({0, 1, 2}, 100'001));
  CHECK_FALSE(r.pledge({3, 4}, 100'001));
  CHECK_FALSE(r.pledge({1, 2, 2}, 100'001));
  CHECK(r.pledge({1, 2, 4}, 100'002));
  CHECK(r.kept.anchor().members.seats == turning().seats_in(1));
}

TEST_CASE("a pledge does not count") {
  pledge_rig r(turning());
  r.clocks({0, 1}, 100'000);
  annex said = test::pledges_of({1, 2, 4}, r.kept, 100'000);
  std::uint64_t now_ms = 100'000;
  SUBCASE("without its member's signature") {
    said.pledges[0].value = said.pledges[1].value;
  }
  SUBCASE("if its member reaches only a quorum of the old weights") {
    said.pledges[0] = test::pledges_of({1}, r.kept, now_ms, 0b00111).pledges[0];
  }
  SUBCASE("with another time") {
    ++said.pledges[0].clock_ms;
  }
  SUBCASE("once it is old, also in an idle cluster") {
    while (now_ms <= 100'000 + handover::pledge_age_ms_max)
      r.clocks({0, 1}, now_ms = r.kept.needs_clock_at(test::toy_member(0).id()).value());
    CHECK(now_ms < 150'000);
  }
  SUBCASE("for a later change") {
    r.clocks({0, 1, 2}, now_ms, encode(test::successor_of(turning())));
    said.pledged_for = r.kept.epoch_end().due_since();
  }
  CHECK_FALSE(r.take(1, now_ms, encode(said)).ends_epoch);
  CHECK(r.pledge({1, 2, 4}, now_ms));
}

TEST_CASE("a charter needs pledges and endorsements, also when it raises the level") {
  for (const std::uint16_t level : {first_level, quota_level, pledge_level}) {
    charter first = test::toy_charter();
    first.level = level;
    charter next = test::successor_of(first);
    next.level = pledge_level;
    pledge_rig r(first);
    r.clocks({0, 1, 2}, 100, encode(next));
    r.clocks({0, 1, 2, 3}, 200, encode(annex{.endorsement = hotstuff::signature()}));
    CHECK_FALSE(r.pledge({0, 1, 2}, 300));
    r.endorse({0, 3}, 300);
    CHECK(r.pledge({0, 1, 2}, 300));
    CHECK(*r.kept.in_force() == next);
    REQUIRE(r.kept.former_charters().ancestors().size() == 1);
    CHECK(r.kept.former_charters().ancestors()[0].encoded == encode(first));
  }
}

TEST_CASE("endorsements of one charter do not count for another") {
  pledge_rig r(test::toy_charter());
  charter next = test::successor_of(test::toy_charter());
  r.clocks({0, 1, 2}, 100, encode(next));
  r.endorse({0, 3}, 100);
  next.settings.keep_revisions = 7;
  r.clocks({0, 1, 2}, 100, encode(next));
  CHECK_FALSE(r.pledge({0, 1, 2}, 100));
  r.endorse({0, 3}, 100);
  CHECK(r.pledge({0, 1, 2}, 100));
}

TEST_CASE("the oldest charters leave a long lineage") {
  charter c = test::toy_charter();
  c.members[0].prefixes.assign(200, std::string(prefix_bytes_max, 'p'));
  pledge_rig r(c);
  for (int n = 0; n != 25; ++n) {
    c = test::successor_of(c);
    r.clocks({0, 1, 2}, 100, encode(c));
    r.endorse({0, 1}, 100);
    REQUIRE(r.pledge({0, 1, 2}, 100));
  }
  const std::vector<ancestor>& kept = r.kept.former_charters().ancestors();
  CHECK(kept.size() == lineage::bytes_max / (encode(c).size() + 128));
  CHECK(serial_in(kept.back().encoded) == 25);
}

TEST_CASE("a member that has timed out alone gets a new epoch with the same weights and leader, but not often") {
  pledge_rig r(turning());
  r.view = hotstuff::view_number(3);
  r.clocks({0, 1}, 40'000);
  const node_id leader = r.kept.anchor().members.leader_of(r.view);
  CHECK_FALSE(r.rejoin(1, 40'000, hotstuff::view_number(2))); // that view is over
  CHECK_FALSE(r.rejoin(4, 40'000, r.view));                   // it has no vote
  CHECK(r.rejoin(1, 40'000, r.view));
  r.view = hotstuff::view_number(1);
  CHECK(r.kept.anchor().members.leader_of(r.view) == leader);
  CHECK(r.kept.anchor().members.seats == turning().seats_in(0));
  CHECK_FALSE(r.rejoin(1, 41'000, r.view));
  CHECK(r.kept.needs_clock_at(test::toy_member(2).id()) == 70'000);
  r.clocks({2}, 70'000);
  CHECK(r.take(3, 70'000).ends_epoch);
}

TEST_CASE("an annex is read as it was written, and anything else is an empty one") {
  const annex a{hotstuff::block_height(7),
                {{node_id(5), 6, 3, {std::byte{2}}}},
                hotstuff::signature{std::byte{1}},
                lonely_timeout{hotstuff::epoch_number(2), hotstuff::view_number(3)},
                {{0, 9, "n"}, {4, 8, "m"}}};
  const bytes whole = encode(a);
  CHECK(annex_in(test::body_of({}, whole)) == a);
  for (auto end = whole.begin(); end != whole.end(); ++end)
    REQUIRE(annex_in(test::body_of({}, {whole.begin(), end})) == annex());
  CHECK(annex_in(test::body_of({}, encode(annex{.receipts = {{4, 8, "m"}, {4, 9, "n"}}}))) == annex());
  CHECK(annex_in(test::body_of({}, encode(test::toy_charter()))) == annex());
}

} // namespace quorumd::ledger
