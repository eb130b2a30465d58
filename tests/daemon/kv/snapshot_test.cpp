#include "daemon/kv/history.hpp"
#include "daemon/kv/snapshot.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::kv::test::snapshot_test {
namespace {

/// A record as text, with its own bytes: "k=v c2 m3 s0 v1".
std::string text_of(const record_view& r) {
  return std::string(r.key) + "=" + std::string(r.value) + " c" + std::to_string(r.create_revision.value()) + " m" +
         std::to_string(r.mod_revision.value()) + " s" + std::to_string(r.sub) + " v" + std::to_string(r.version);
}

/// All remaining records of the cursor, in slices of this size.
std::vector<std::string> drain(snapshot_cursor& c, std::size_t bytes_max = 1) {
  std::vector<std::string> out;
  while (!c.done())
    for (const record_view& r : c.next(bytes_max)) out.push_back(text_of(r));
  return out;
}

std::unique_ptr<store> copy(store& s, std::size_t bytes_max) {
  snapshot_cursor c(s);
  store_builder b(options{}, c.header());
  while (!c.done())
    for (const record_view& r : c.next(bytes_max)) REQUIRE(b.add(r).has_value());
  auto built = b.finish();
  REQUIRE(built.has_value());
  return std::move(*built);
}

/// a: created, deleted, created again; b: overwritten; c: unchanged; the floor is at 4.
struct with_history : machine {
  with_history() {
    machine& m = *this;
    m(put{.key = "b", .value = "1"});
    m(put{.key = "c", .value = "1"});
    m(put{.key = "b", .value = "2"});
    m(put{.key = "a", .value = "1"});
    m(txn{{}, {{put{.key = "b", .value = "3"}}, {delete_range{.key = "a"}}}, {}});
    m(put{.key = "a", .value = "2"});
    m(compact{.revision = revision(4)});
  }
};

const std::vector<std::string> history_records{"a=1 c5 m5 s0 v1", "a= c0 m6 s1 v0",  "a=2 c7 m7 s0 v1",
                                               "b=2 c2 m4 s0 v2", "b=3 c2 m6 s0 v3", "c=1 c3 m3 s0 v1"};

} // namespace

TEST_CASE("a large store is finished in slices, with all keys and with its changes in order") {
  machine m;
  for (int n = 0; n != 40'000; ++n) m(put{.key = std::to_string(n * 7919 % 30'000), .value = "v"});
  m(delete_range{.key = "0", .range_end = "a"}); // one revision with 30,000 changes
  int expected_slices = 70;
  SUBCASE("with its whole history") {}
  SUBCASE("compacted at the deletion") {
    m(compact{.revision = m.s.current()});
    m.finish_compaction();
    expected_slices = 30;
  }
  snapshot_cursor c(m.s);
  store_builder b(options{}, c.header());
  while (!c.done())
    for (const record_view& r : c.next(65'536)) REQUIRE(b.add(r).has_value());
  int slices = 1;
  while (b.finish_some(1000)) ++slices;
  CHECK(slices == expected_slices);
  const std::unique_ptr<store> built = b.finish().value();
  const kv::history expected(m.s);
  const kv::history found(*built);
  CHECK(built->history_floor() == m.s.history_floor());
  REQUIRE(found.size() == expected.size());
  for (std::size_t i = 0; i != found.size(); ++i) {
    REQUIRE(found.key(i) == expected.key(i));
    if (!m.s.compacted())
      REQUIRE(built->range({.key = found.key(i), .revision = m.s.current().prev()})->kvs.size() == 1);
  }
}

// A snapshot yields everything that can be read: history and tombstones above the floor. It omits compacted versions,
// whether or not they were freed.
TEST_CASE("records of a snapshot") {
  with_history m;
  for (int pass = 0; pass < 2; ++pass, m.finish_compaction()) {
    snapshot_cursor c(m.s);
    const snapshot_header expected{.applied = log_index(7),
                                   .current = revision(7),
                                   .compacted = revision(4),
                                   .settings = {},
                                   .content_hash = m.s.content_hash()};
    CHECK(c.header() == expected);
    CHECK(drain(c) == history_records);
    CHECK(c.next(1).empty());
    snapshot_cursor whole(m.s);
    CHECK(whole.next(1 << 20).size() == history_records.size());
    CHECK(whole.done());
  }
}

// A header of an earlier version lacks the number, and all its compactions count as those of clients.
TEST_CASE("a snapshot keeps the last compaction of a client") {
  with_history m;
  m(compact{.revision = revision(6), .automatic = true});
  CHECK(snapshot_cursor(m.s).header().compacted_unasked == 2);
  const auto copied = copy(m.s, 1);
  CHECK_FALSE(copied->apply(copied->applied().next(), compact{.revision = revision(4)}).has_value());
  CHECK(copied->apply(copied->applied().next(), compact{.revision = revision(5)}).has_value());
}

// Later puts, deletions and compactions do not change a snapshot that is being taken.
TEST_CASE("a snapshot while writing") {
  with_history m;
  snapshot_cursor c(m.s);
  std::vector<std::string> got;
  for (int i = 0; !c.done(); ++i) {
    for (const record_view& r : c.next(1)) got.push_back(text_of(r));
    m(put{.key = "a" + std::to_string(i), .value = "new"});
    m(delete_range{.key = "b", .range_end = "d"});
    m(put{.key = "b", .value = "new"});
    m(compact{.revision = m.s.current()});
    m.finish_compaction();
  }
  CHECK(got == history_records);
}

TEST_CASE("each cursor copies the versions that it still needs, and compaction continues") {
  machine m;
  spared_meter meter = 0;
  for (int i = 0; i < 5; ++i) m(put{.key = "a", .value = "x"});
  m(compact{.revision = revision(3)});
  auto first = std::make_unique<snapshot_cursor>(m.s, snapshot_scope::all, &meter);
  m(compact{.revision = revision(5)});
  auto second = std::make_unique<snapshot_cursor>(m.s, snapshot_scope::all, &meter);
  for (int i = 0; i < 100; ++i) m(put{.key = "a", .value = "x"});
  m(compact{.revision = m.s.current()});
  m.finish_compaction();
  CHECK(m.s.held_bytes() == 1 + 1);
  CHECK(meter == (4 + 2) * (2 + record_overhead));
  CHECK(drain(*second).size() == 2);
  second.reset();
  CHECK(drain(*first).size() == 4);
  first.reset();
  CHECK(meter == 0);
}

TEST_CASE("a snapshot is the same whatever is written and freed between its slices") {
  std::uint64_t spared_bytes = 0;
  for (unsigned seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    std::minstd_rand random(seed);
    machine m;
    const auto change = [&](std::size_t times) {
      while (times-- != 0) {
        const std::string key = std::to_string(random() % 8);
        if (const auto what = random() % 10; what < 6)
          m(put{.key = key, .value = std::to_string(random())});
        else if (what < 9)
          m(delete_range{.key = key});
        else
          m(compact{.revision = revision(1 + random() % m.s.current().value())});
        (void)m.s.compact_step(random() % 4);
      }
    };
    change(40);
    const snapshot_scope scope = seed % 2 == 0 ? snapshot_scope::all : snapshot_scope::comparable;
    snapshot_cursor at_once(m.s, scope);
    const std::vector<std::string> expected = drain(at_once);
    std::vector<std::string> got;
    for (snapshot_cursor c(m.s, scope); !c.done(); spared_bytes += c.spared_bytes()) {
      change(random() % 20);
      for (const record_view& r : c.next(1 + random() % 200)) got.push_back(text_of(r));
    }
    REQUIRE(got == expected);
  }
  CHECK(spared_bytes != 0);
}

// Slices stay small even if the store has gained many keys that the snapshot does not contain.
TEST_CASE("slices over new keys are bounded") {
  machine m;
  m(put{.key = "z", .value = "1"});
  snapshot_cursor c(m.s);
  for (int i = 0; i < 1000; ++i) m(put{.key = "k" + std::to_string(i), .value = "1"});
  int slices = 0;
  std::size_t records = 0;
  for (; !c.done(); ++slices) records += c.next(640).size();
  CHECK(slices >= 100);
  CHECK(records == 1);
}

// Members only send the slices that differ. A change moves the ends of a few slices, not of all later ones.
TEST_CASE("snapshots of different moments have most of their slices in common, and none is tiny") {
  constexpr std::size_t bytes_max = 16384;
  const auto slices_of = [](store& s) {
    std::set<std::string> all;
    for (snapshot_cursor c(s); !c.done();) {
      std::string slice;
      for (const record_view& r : c.next(bytes_max)) slice += text_of(r) + '\n';
      CHECK((c.done() || slice.size() > bytes_max / 16)); // an eighth, including the cost of visits
      all.insert(std::move(slice));
    }
    return all;
  };
  machine m;
  for (int i = 0; i < 4000; ++i) m(put{.key = "k" + std::to_string(i), .value = std::string(100, 'v')});
  const std::set<std::string> before = slices_of(m.s);
  CHECK(before.size() < 2 * 8 * 4000 * 170 / bytes_max / 3); // three eighths on average
  m(put{.key = "a", .value = "a new one, before all"});
  m(put{.key = "k2", .value = "another"});
  std::size_t common = 0;
  for (const std::string& slice : slices_of(m.s)) common += before.count(slice);
  CHECK(common + 8 >= before.size());
}

// A restored store has the same answers and hashes as the original, and compacts and continues like it.
TEST_CASE("install") {
  with_history m;
  auto copied = copy(m.s, 1);
  CHECK(copied->applied() == m.s.applied());
  CHECK(copied->current() == m.s.current());
  CHECK(copied->compacted() == m.s.compacted());
  CHECK(copied->keys() == m.s.keys());
  CHECK(copied->bytes() == m.s.bytes());
  CHECK(copied->content_hash() == m.s.content_hash());
  CHECK(copied->recompute_content_hash() == m.s.content_hash());
  m.finish_compaction();
  CHECK(copied->held_bytes() == m.s.held_bytes());
  for (const command& c :
       std::vector<command>{put{.key = "a", .value = "9", .prev_kv = true}, delete_range{.key = "b", .prev_kv = true},
                            compact{.revision = revision(6)}, compact{.revision = revision(9)}}) {
    m.index = m.index.next();
    CHECK(text(copied->apply(m.index, c)) == text(m.s.apply(m.index, c)));
    CHECK(copied->content_hash() == m.s.content_hash());
    while (copied->compact_step(1)) {
    }
    m.finish_compaction();
    CHECK(copied->held_bytes() == m.s.held_bytes());
    CHECK(copied->recompute_content_hash() == m.s.content_hash());
  }
}

// An empty store has a snapshot too.
TEST_CASE("install an empty store") {
  machine m;
  m.s.skip(log_index(3));
  const auto copied = copy(m.s, 100);
  CHECK(copied->applied() == log_index(3));
  CHECK(copied->current() == revision(1));
  CHECK(copied->content_hash() == m.s.content_hash());
}

// The builder refuses records that contradict the header, themselves or each other, with the reason.
TEST_CASE("a builder refuses bad records") {
  struct bad {
    const char* what;
    errc code;
    std::vector<record_view> records; // the last one is invalid
  };
  const record_view live{
      .key = "k", .value = "v", .create_revision = revision(4), .mod_revision = revision(5), .version = 2};
  const auto change = [&](const std::function<void(record_view&)>& f) {
    record_view r = live;
    f(r);
    return r;
  };
  const auto at = [&](std::uint64_t mod, std::uint64_t version) {
    return change([&](record_view& r) { r.mod_revision = revision(mod), r.version = version; });
  };
  const auto made = [&](std::uint64_t mod) {
    return change([&](record_view& r) { r.create_revision = r.mod_revision = revision(mod), r.version = 1; });
  };
  const record_view tombstone{.key = "k", .mod_revision = revision(8)};
  const std::vector<bad> table{
      {"empty key", errc::snapshot_record, {change([](record_view& r) { r.key = {}; })}},
      {"beyond current", errc::snapshot_record, {at(11, 2)}},
      {"revision 1", errc::snapshot_record, {made(1)}},
      {"created later", errc::snapshot_record, {change([](record_view& r) { r.create_revision = revision(6); })}},
      {"version 1 but older creation", errc::snapshot_record, {at(5, 1)}},
      {"more versions than revisions", errc::snapshot_record, {at(5, 3)}},
      {"a lease that there is not",
       errc::snapshot_record,
       {change([](record_view& r) { r.lease = lease_id(1); }), change([](record_view& r) { r.key = "l"; })}},
      {"tombstone with a lease",
       errc::snapshot_record,
       {live, {.key = "k", .mod_revision = revision(8), .lease = lease_id(1)}}},
      {"tombstone with value",
       errc::snapshot_record,
       {live, change([](record_view& r) { r.version = 0, r.create_revision = {}, r.mod_revision = revision(8); })}},
      {"tombstone first", errc::snapshot_record, {tombstone}},
      {"two tombstones", errc::snapshot_record, {live, tombstone, {.key = "k", .mod_revision = revision(9)}}},
      {"no creation above the floor", errc::snapshot_record, {at(8, 4)}},
      {"two at or below the floor", errc::snapshot_record, {live, at(6, 3)}},
      {"a version left out", errc::snapshot_record, {live, at(8, 4)}},
      {"creation of a living key", errc::snapshot_record, {live, made(8)}},
      {"no creation after a tombstone", errc::snapshot_record, {live, tombstone, at(9, 3)}},
      {"revision again", errc::snapshot_order, {live, live}},
      {"key goes back", errc::snapshot_order, {live, change([](record_view& r) { r.key = "j"; })}},
  };
  for (const bad& b : table) {
    CAPTURE(b.what);
    store_builder builder(options{}, {log_index(20), revision(10), revision(7), {}, 0});
    for (std::size_t i = 0; i + 1 < b.records.size(); ++i) REQUIRE(builder.add(b.records[i]).has_value());
    const result<void> last = builder.add(b.records.back());
    REQUIRE_FALSE(last.has_value());
    CHECK(last.error().code() == b.code);
  }
}

// The builder notices missing or changed records and a wrong header at the end.
TEST_CASE("a builder compares the hash") {
  with_history m;
  snapshot_cursor c(m.s);
  std::vector<record_view> records;
  for (const record_view& r : c.next(1 << 20)) records.push_back(r);
  const auto build = [&](const snapshot_header& h, const std::vector<record_view>& list) {
    store_builder b(options{}, h);
    for (const record_view& r : list) REQUIRE(b.add(r).has_value());
    return b.finish();
  };
  CHECK(build(c.header(), records).has_value());
  auto less = records;
  less.pop_back();
  CHECK(build(c.header(), less).error().code() == errc::snapshot_hash);
  auto other = records;
  other.front().value = "2";
  CHECK(build(c.header(), other).error().code() == errc::snapshot_hash);
  snapshot_header h = c.header();
  h.current = h.current.next();
  CHECK(build(h, records).error().code() == errc::snapshot_hash);
  CHECK(build({log_index(1), revision(0), revision(0), {}, 0}, {}).error().code() == errc::snapshot_record);
  CHECK(build({log_index(1), revision(2), revision(3), {}, 0}, {}).error().code() == errc::snapshot_record);
}

TEST_CASE("an outline has the figures of its store, but not its keys") {
  with_history m;
  snapshot_cursor c(m.s);
  store_builder b(options{}, c.header(), {.as_of = {}, .outline = true});
  for (const record_view& r : c.next(1 << 20)) REQUIRE(b.add(r).has_value());
  const std::unique_ptr<store> outline = b.finish().value();
  const auto figures = [](const store& s) {
    return std::vector{s.keys(), s.bytes(), s.stored_bytes(), s.history_bytes(), s.content_hash(), s.keys_hash()};
  };
  CHECK(outline->is_outline());
  CHECK(figures(*outline) == figures(m.s));
  CHECK(outline->range({.key = "c"})->kvs.empty());
}

TEST_CASE("a snapshot in progress still has a discarded value") {
  with_history m;
  snapshot_cursor c(m.s);
  m.s.discard_value("c");
  CHECK(m.s.range({.key = "c"})->kvs.at(0).value.empty());
  CHECK(drain(c) == history_records);
}

} // namespace quorumd::kv::test::snapshot_test
