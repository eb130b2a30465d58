#include "daemon/ledger/book.hpp"

#include "daemon/ledger/holdings.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

namespace quorumd::ledger {
namespace {

using test::toy_member;

/// handover_test.cpp has the epochs of later levels.
charter by_clocks(std::size_t members = 4) {
  charter c = test::toy_charter(members);
  c.level = quota_level;
  return c;
}

struct book_rig {
  explicit book_rig(const charter& c = by_clocks())
      : kept(test::toy_hashes, c) {}

  book::outcome clock(std::size_t seat, std::uint64_t ms) { return kept.take(*chain.block({chain.batch(seat, ms)})); }
  book::outcome approve(std::size_t seat, const bytes& encoded, std::uint64_t ms = 100) {
    return kept.take(*chain.block({chain.batch(seat, ms, test::body_of({}, encoded))}));
  }
  [[nodiscard]] std::uint64_t epoch() const { return kept.anchor().members.epoch.value(); }

  test::toy_chain chain;
  book kept;
};

/// The fifth member takes the place of the first in the second row.
charter rotating() {
  charter c = by_clocks(5);
  c.weights = {{1, 1, 1, 1, 0}, {0, 1, 1, 1, 1}};
  c.period_ms = 1000;
  return c;
}

bytes written(const book& b) {
  hotstuff::byte_writer w;
  b.write(w);
  return w.take();
}

} // namespace

TEST_CASE("the log's time needs more than a third of the weight, and ignores small steps back") {
  book_rig r;
  r.clock(0, 9'000'000);
  CHECK(r.kept.time_ms() == 0);
  r.clock(1, 500);
  CHECK(r.kept.time_ms() == 500);
  r.clock(2, 700);
  CHECK(r.kept.time_ms() == 700);
  for (std::size_t seat = 0; seat < 4; ++seat) r.clock(seat, 10);
  CHECK(r.kept.time_ms() == 700);
}

TEST_CASE("from level 9 on, a deposed leader begins no epoch, also after a snapshot") {
  for (const std::uint16_t level : {first_level, quota_level}) {
    charter c = by_clocks();
    c.level = level;
    c.weights.push_back(c.weights.front());
    c.period_ms = 1000;
    book_rig r(c);
    hotstuff::block second_view = *r.chain.block({});
    second_view.at = {hotstuff::view_number(2), 0};
    (void)r.kept.take(second_view);
    const bytes saved = written(r.kept);
    hotstuff::byte_reader from(saved);
    r.kept = book::read(test::toy_hashes, from).value();
    std::set<node_id> leaders;
    for (std::uint64_t ms = 1000; ms <= 8000; ms += 1000) {
      for (std::size_t seat = 0; seat < 4; ++seat) r.clock(seat, ms);
      leaders.insert(r.kept.anchor().members.leader_of(hotstuff::view_number(1)));
    }
    CHECK(leaders.erase(toy_member(0).id()) == (level == first_level ? 1 : 0));
    CHECK(leaders.size() == 3);
  }
}

TEST_CASE("exactly a third of the weight does not move the log's time") {
  book_rig r(by_clocks(6));
  r.clock(0, 500);
  r.clock(1, 500);
  CHECK(r.kept.time_ms() == 0);
  r.clock(2, 500);
  CHECK(r.kept.time_ms() == 500);
}

TEST_CASE("a batch counts once, and only after the batch that it names") {
  book_rig r;
  const auto first = r.chain.batch(0, 1);
  const auto second = r.chain.batch(0, 2);
  test::toy_chain twin;
  (void)twin.batch(0, 7);
  const auto of_twin = twin.batch(0, 8);
  CHECK(r.kept.take(*r.chain.block({second, first, first})).counted == std::vector{first});
  CHECK(r.kept.take(*r.chain.block({first, of_twin, second})).counted == std::vector{second});
  CHECK(r.kept.head_of(first->origin) == hotstuff::origin_head{2, second->id});
  CHECK(r.kept.clock_of(first->origin) == 2);
}

TEST_CASE("a row of the timetable waits for a quorum of its own weights") {
  book_rig r(rotating());
  CHECK(r.kept.needs_clock_at(toy_member(4).id()) == 1000);
  CHECK_FALSE(r.clock(0, 1000).ends_epoch);
  CHECK_FALSE(r.kept.delayed().has_value());
  CHECK_FALSE(r.clock(1, 1000).ends_epoch);
  CHECK_FALSE(r.clock(2, 1000).ends_epoch); // a quorum of the old row
  CHECK_FALSE(r.clock(4, 999).ends_epoch);
  CHECK(r.kept.delayed().value().silent == std::vector{toy_member(3).id(), toy_member(4).id()});

  const auto last = r.chain.block({r.chain.batch(4, 1000)});
  CHECK(r.kept.take(*last).ends_epoch);
  const hotstuff::committee& next = r.kept.anchor().members;
  CHECK(r.epoch() == 2);
  CHECK(r.kept.last_epoch().value() == 1);
  CHECK(next.begins_after == last->id);
  CHECK(next.seats == rotating().seats_in(1));
  CHECK(next.leader_of(hotstuff::view_number(1)) == toy_member(1).id());
  CHECK(r.kept.next_row_ms() == 2000);
  CHECK_FALSE(r.kept.delayed().has_value());
}

TEST_CASE("a cluster that has missed rows continues with the current one") {
  book_rig r(rotating());
  for (std::size_t seat = 0; seat < 5; ++seat) r.clock(seat, 8500);
  CHECK(r.epoch() == 2);
  CHECK(r.kept.anchor().members.seats == rotating().seats_in(8));
}

TEST_CASE("in an idle cluster, a charter that waits for a silent member takes effect with its next row") {
  book_rig r;
  charter next = test::successor_of(by_clocks());
  next.members.push_back(toy_member(4));
  next.weights = {{1, 1, 1, 1, 1}, {1, 1, 1, 1, 0}};
  next.period_ms = 1000;
  const auto report_clocks = [&r] {
    for (std::size_t seat = 0; seat < 3; ++seat)
      if (const auto due_ms = r.kept.needs_clock_at(toy_member(seat).id())) r.clock(seat, *due_ms);
  };
  for (std::size_t seat = 0; seat < 3; ++seat) r.approve(seat, encode(next));
  report_clocks();
  CHECK(r.kept.delayed().value().silent == std::vector{toy_member(3).id(), toy_member(4).id()});
  report_clocks();
  CHECK(*r.kept.in_force() == next);
}

TEST_CASE("a charter takes effect when a quorum has approved it, and its own quorum has reported later clocks") {
  book_rig r;
  charter next = test::successor_of(by_clocks());
  next.members[0] = toy_member(4);
  for (std::size_t seat = 0; seat < 3; ++seat) {
    CHECK_FALSE(r.kept.delayed().has_value());
    CHECK_FALSE(r.approve(seat, encode(next)).new_charter);
  }
  CHECK(r.kept.delayed().value().of_charter);
  CHECK(r.kept.needs_clock_at(toy_member(3).id()) == 101);
  for (std::size_t seat = 0; seat < 3; ++seat) CHECK_FALSE(r.clock(seat, 101).new_charter);
  const book::outcome last = r.clock(3, 101);
  CHECK((last.new_charter && last.ends_epoch && last.snapshot_due));
  CHECK(*r.kept.in_force() == next);
  CHECK(r.kept.chain() == next.first);
  CHECK_FALSE(r.kept.approval_of(toy_member(1).id()).has_value());
  CHECK(r.kept.head_of(toy_member(0).id()).sequence == 2); // so nobody can repeat its batches if it returns
}

TEST_CASE("a liar and one wrong clock do not keep a charter out, and it sets the time back") {
  charter first = by_clocks();
  first.level = first_level;
  book_rig r(first);
  r.clock(0, 9'000'000);
  r.clock(1, 8'000'000);
  charter next = test::successor_of(first);
  next.members[0] = toy_member(4);
  SUBCASE("the clock is corrected before the approvals") {
    for (std::size_t seat = 1; seat < 4; ++seat) r.approve(seat, encode(next));
  }
  SUBCASE("or after them") {
    r.approve(0, encode(next), 9'000'000);
    r.approve(2, encode(next));
    r.approve(3, encode(next));
    r.clock(1, 100);
  }
  CHECK(r.kept.time_ms() == 8'000'000);
  for (std::size_t seat = 1; seat < 4; ++seat) r.clock(seat, 101);
  CHECK(*r.kept.in_force() == next);
  CHECK(r.kept.time_ms() == 101);
}

TEST_CASE("the time and the rows come back with clocks that were all wrong, although one member stays away") {
  book_rig r(rotating());
  for (std::size_t seat = 0; seat < 5; ++seat) r.clock(seat, 9'001'000);
  REQUIRE(r.kept.anchor().members.seats == rotating().seats_in(1));
  for (std::size_t seat = 0; seat < 4; ++seat) CHECK(r.clock(seat, 20'500).set_back);
  CHECK(r.kept.time_ms() == 20'500);
  CHECK(r.kept.anchor().members.seats == rotating().seats_in(0));
  CHECK(r.kept.next_row_ms() == 21'000);
}

TEST_CASE("approvals add up only for the same content and the next serial number") {
  book_rig r;
  const charter next = test::successor_of(by_clocks());
  charter other = next;
  other.settings.keep_revisions = 5;
  r.approve(0, encode(next));
  r.approve(0, encode(next));
  r.approve(1, encode(next));
  r.approve(2, encode(other));
  r.approve(3, encode(test::successor_of(next)));
  CHECK_FALSE(r.kept.approval_of(toy_member(3).id()).has_value());
  CHECK_FALSE(r.kept.delayed().has_value());
  r.approve(2, encode(next));
  CHECK(r.kept.delayed().has_value());
  r.approve(0, encode(other));
  CHECK_FALSE(r.kept.delayed().has_value());
}

TEST_CASE("an unreadable charter matters only when a quorum approves it") {
  book_rig r;
  bytes later = encode(test::successor_of(by_clocks()));
  later.push_back(std::byte{1});
  CHECK_FALSE(r.approve(0, later).unknown_charter);
  CHECK_FALSE(r.approve(1, later).unknown_charter);
  CHECK(r.approve(2, later).unknown_charter);
}

TEST_CASE("a book that was written and read continues like the original") {
  book_rig r(rotating());
  for (std::size_t seat = 0; seat < 5; ++seat) r.clock(seat, 1000);
  for (std::size_t seat = 1; seat < 4; ++seat) r.approve(seat, encode(test::successor_of(rotating())), 1100);
  r.clock(1, 1200);
  r.clock(2, 1200); // the log's time is now later than the approval
  const bytes saved = written(r.kept);
  hotstuff::byte_reader from(saved);
  book copy = book::read(test::toy_hashes, from).value();
  CHECK(from.whole());
  CHECK(written(copy) == saved);
  CHECK(copy.anchor().members.seats == r.kept.anchor().members.seats);
  const auto next = r.chain.block({r.chain.batch(3, 1101)});
  CHECK(r.kept.take(*next).new_charter);
  CHECK(copy.take(*next).new_charter);
  CHECK(written(copy) == written(r.kept));

  for (std::size_t size = 0; size < saved.size(); ++size) {
    hotstuff::byte_reader cut(std::span{saved}.first(size));
    REQUIRE_FALSE(book::read(test::toy_hashes, cut).has_value());
  }
}

TEST_CASE("a book without an epoch, or with an approval of another charter than the next, is refused") {
  book_rig r;
  const bytes approved = encode(test::successor_of(by_clocks()));
  r.approve(0, approved);
  bytes saved = written(r.kept);
  const auto is_read = [&] {
    hotstuff::byte_reader from(saved);
    return book::read(test::toy_hashes, from).has_value();
  };
  REQUIRE(is_read());
  SUBCASE("the epoch follows the chain's id") {
    *std::ranges::search(saved, r.kept.chain()).end() = std::byte{0};
  }
  SUBCASE("an approval begins with its serial") {
    std::ranges::search(saved, approved).front() = std::byte{1};
  }
  CHECK_FALSE(is_read());
}

TEST_CASE("holdings end in the order of their times, also after they were written and read") {
  const holdings::key lease{holdings::kind::lease, 1};
  const holdings::key session{holdings::kind::session, 1};
  holdings h;
  h.add(lease, {node_id(7), 100, 100});
  h.add(session, {node_id(7), 150, 150});
  h.renew(lease, 80);
  h.renew(lease, 10);
  hotstuff::byte_writer w;
  h.write(w);
  hotstuff::byte_reader from(w.view());
  holdings copy = holdings::read(from);
  CHECK(copy.next_end(150) == 180);
  CHECK(copy.take_ended(149, 9).empty());
  CHECK(copy.take_ended(180, 1) == std::vector{session});
  CHECK(copy.count(node_id(7), holdings::kind::session) == 0);
  CHECK(copy.count(node_id(7), holdings::kind::lease) == 1);
  CHECK(copy.take_ended(180, 9) == std::vector{lease});
}

} // namespace quorumd::ledger
