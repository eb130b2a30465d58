#include "daemon/kv/reading.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace quorumd::kv::test::paging_test {
namespace {

std::size_t value_bytes(const key_value_view& kv) {
  return kv.key.size() + kv.value.size();
}

struct answer {
  std::vector<std::string> keys;
  std::size_t bytes = 0;
  std::uint64_t count = 0;
  bool more = false;

  void take(const range_reply& r) {
    for (const key_value_view& kv : r.kvs) {
      keys.emplace_back(kv.key);
      bytes += value_bytes(kv);
    }
  }
  friend bool operator==(const answer&, const answer&) = default;
};

/// Runs the reading in the smallest slices.
range_reply finished(reading& r) {
  while (!r.proceed(1)) {
  }
  const auto found = r.take_range();
  REQUIRE(found.has_value());
  return *found;
}

/// Reads a small first part, then page by page.
answer in_pages(machine& m, const range_request& r, std::size_t room) {
  answer all;
  range_rest left;
  revision at;
  {
    reading first(m.s, r, {.measure = value_bytes, .room = room});
    const range_reply found = finished(first);
    all.take(found);
    all.count = found.count;
    all.more = found.more;
    left = found.rest;
    at = r.revision ? r.revision : found.revision;
    first.pin(at);
  }
  m(put{.key = "k20", .value = "later"});
  m(delete_range{.key = "k10", .range_end = "k15"});
  m(compact{.revision = m.s.current()});
  m.finish_compaction();
  while (left.keys != 0) {
    const std::string after = all.keys.back();
    range_request page = r;
    page.revision = at;
    page.limit = left.keys;
    page.page_bytes_max = room;
    page.skip_count = true;
    reading next(m.s, page, {.after = after});
    const range_reply found = finished(next);
    REQUIRE(!found.kvs.empty());
    const std::size_t before = all.bytes;
    all.take(found);
    left.keys -= found.kvs.size();
    REQUIRE(left.bytes >= all.bytes - before);
    left.bytes -= all.bytes - before;
  }
  CHECK(left.bytes == 0);
  m.s.unpin(at);
  return all;
}

} // namespace

// For every order, limit and filter, and while the store is written and compacted.
TEST_CASE("a range in pages equals the range in one piece") {
  int round = 0;
  for (const sort_target target : {sort_target::key, sort_target::value, sort_target::version, sort_target::mod}) {
    for (const sort_order order : {sort_order::none, sort_order::ascend, sort_order::descend}) {
      for (const std::uint64_t limit : {0, 1, 7, 39, 40, 41}) {
        machine m;
        for (int i = 0; i < 40; ++i)
          m(put{.key = "k" + std::to_string(10 + i), .value = std::string(static_cast<std::size_t>(i * 7 % 10), 'v')});
        for (int i = 0; i < 40; i += 3) m(put{.key = "k" + std::to_string(10 + i), .value = "new"});
        range_request r{.key = "k", .range_end = "l", .limit = limit, .target = target, .order = order};
        r.keys_only = round % 5 == 4;
        if (round % 3 == 1) r.max_mod_revision = revision(30);
        if (round % 4 == 1) r.revision = revision(45);
        ++round;
        answer whole;
        const auto found = m.s.range(r);
        REQUIRE(found.has_value());
        whole.take(*found);
        whole.count = found->count;
        whole.more = found->more;
        CHECK(in_pages(m, r, round % 2 == 0 ? 1 : 300) == whole);
      }
    }
  }
}

TEST_CASE("a sorted range is measured up to its limit") {
  machine m;
  for (int i = 0; i < 40; ++i) m(put{.key = "k" + std::to_string(10 + i), .value = "12345"}); // 320 bytes
  range_request r{.key = "k", .range_end = "l", .target = sort_target::value};
  const auto ends = [&](std::uint64_t bytes_max) {
    reading all(m.s, r, {.measure = value_bytes, .room = 1, .sorted_bytes_max = bytes_max});
    while (!all.proceed(7)) {
    }
    return all.take_range().has_value();
  };
  CHECK(ends(320));
  CHECK_FALSE(ends(300));
  r.limit = 20;
  CHECK(ends(160));
  CHECK_FALSE(ends(140));
  r.target = sort_target::key;
  CHECK(ends(1));
}

// If one range has no room, later ranges have none either.
TEST_CASE("the ranges of a transaction share the room of its reply") {
  machine m;
  for (int i = 0; i < 9; ++i) m(put{.key = "k" + std::to_string(i), .value = "v"});
  txn t;
  t.success.push_back({range_request{.key = "k0"}});
  t.success.push_back({range_request{.key = "k", .range_end = "l", .limit = 8}});
  t.success.push_back({range_request{.key = "k1"}});
  reading all(m.s, t, {.measure = value_bytes, .room = 3 * (3 + reply_item_bytes)});
  while (!all.proceed(1)) {
  }
  const auto done = all.take_txn();
  REQUIRE(done.has_value());
  const auto& made = std::get<txn_reply>(done->body).responses;
  const auto shown = [&](std::size_t i) {
    const auto& r = std::get<range_reply>(made[i].what);
    return std::to_string(r.kvs.size()) + "+" + std::to_string(r.rest.keys) + (r.more ? " more" : "");
  };
  CHECK(shown(0) == "1+0");
  CHECK(shown(1) == "2+6 more");
  CHECK(shown(2) == "0+1");
}

} // namespace quorumd::kv::test::paging_test
