#include "daemon/kv/reading.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::kv::test::compaction_test {
namespace {} // namespace

// Compaction hides everything below its revision at once. The revision itself and all later ones stay readable.
TEST_CASE("compaction sets the floor") {
  machine m;
  for (int i = 2; i <= 6; ++i) m(put{.key = "a", .value = std::to_string(i)});
  CHECK(m(compact{.revision = revision(4)}) == "r6: compacted");
  CHECK(m.s.compacted() == revision(4));
  for (int pass = 0; pass < 2; ++pass, m.finish_compaction()) {
    CHECK(m.all(3) == "the revision has been compacted (the compaction floor is 4)");
    CHECK(m.all(4) == "r6 1/1 [a=4 c2 m4 v3]");
    CHECK(m.all(5) == "r6 1/1 [a=5 c2 m5 v4]");
    CHECK(m.all() == "r6 1/1 [a=6 c2 m6 v5]");
  }
}

// A compaction must raise the floor, and stay within history.
TEST_CASE("impossible compactions are refused") {
  machine m;
  m(put{.key = "a", .value = "1"});
  CHECK(m(compact{}) == "the revision has been compacted (the compaction floor is 0)");
  CHECK(m(compact{.revision = revision(3)}) == "the revision is in the future (the current one is 2)");
  CHECK(m(compact{.revision = revision(2)}) == "r2: compacted");
  CHECK(m(compact{.revision = revision(2)}) == "the revision has been compacted (the compaction floor is 2)");
  CHECK(m(compact{.revision = revision(1)}) == "the revision has been compacted (the compaction floor is 2)");
}

// The answer differs from that of earlier versions, but the hashed state does not.
TEST_CASE("only a client's compaction is in the way of another client's") {
  machine m;
  machine earlier;
  for (machine* each : {&m, &earlier})
    for (int i = 2; i <= 8; ++i) (*each)(put{.key = "a", .value = std::to_string(i)});
  const std::string refused = "the revision has been compacted (the compaction floor is 6)";
  CHECK(m(compact{.revision = revision(6), .automatic = true}) == "r8: compacted");
  CHECK(m(compact{.revision = revision(5), .automatic = true}) == refused);
  CHECK(m(compact{.revision = revision(4)}) == "r8: compacted");
  CHECK(m(compact{.revision = revision(4)}) == refused);
  CHECK(m.all(5) == refused);
  CHECK(m(compact{.revision = revision(6)}) == "r8: compacted");
  CHECK(m(compact{.revision = revision(5)}) == refused);
  CHECK(earlier(compact{.revision = revision(6)}) == "r8: compacted");
  CHECK(m.s.content_hash() == earlier.s.content_hash());
}

// The newest version at or below the floor stays, however old. Deleted keys go with their tombstones. Keys that were
// deleted at the floor itself go when the floor moves on.
TEST_CASE("compaction keeps the newest value of each key at its floor") {
  machine m;
  m(put{.key = "idle", .value = "1"});
  m(put{.key = "gone", .value = "1"});
  m(delete_range{.key = "gone"});
  m(put{.key = "back", .value = "1"});
  m(delete_range{.key = "back"});
  m(put{.key = "back", .value = "2"});
  m(put{.key = "late", .value = "1"});
  m(compact{.revision = revision(8)});
  m(delete_range{.key = "late"});
  const std::string now = m.all();
  const std::string then = m.all(8);
  m.finish_compaction();
  CHECK(now == "r9 2/2 [back=2 c7 m7 v1, idle=1 c2 m2 v1]");
  CHECK(then == "r9 3/3 [back=2 c7 m7 v1, idle=1 c2 m2 v1, late=1 c8 m8 v1]");
  CHECK(m.all() == now);
  CHECK(m.all(8) == then);
  CHECK(m.s.held_bytes() == std::string("idle1back2late1").size());
  m(compact{.revision = revision(9)});
  m.finish_compaction();
  CHECK(m.s.held_bytes() == std::string("idle1back2late").size());
  m(put{.key = "idle", .value = "2"});
  m(compact{.revision = revision(10)});
  m.finish_compaction();
  CHECK(m.s.held_bytes() == std::string("idle2back2").size());
  CHECK(m.s.content_hash() == m.s.recompute_content_hash());
}

// Physical compaction takes at most the given number of changes in a call, and says when nothing is left.
TEST_CASE("physical compaction goes in slices") {
  machine m;
  for (int i = 0; i < 11; ++i) m(put{.key = "a", .value = "x"});
  CHECK_FALSE(m.s.compact_step(100));
  CHECK(m.s.held_bytes() == 12);
  m(compact{.revision = m.s.current()});
  CHECK(m.s.compact_step(0));
  CHECK(m.s.compact_step(4)); // the first change superseded nothing
  CHECK(m.s.held_bytes() == 9);
  CHECK(m.s.compact_step(4));
  CHECK_FALSE(m.s.compact_step(3));
  CHECK(m.s.held_bytes() == 2);
  CHECK(m.s.content_hash() == m.s.recompute_content_hash());
}

// If one key has all of history, it is compacted and read like many keys.
TEST_CASE("one hot key") {
  machine m;
  for (std::uint64_t i = 2; i <= 5000; ++i) {
    m(put{.key = "hot", .value = std::to_string(i)});
    if (i % 100 == 0 && i > 300) {
      m(compact{.revision = revision(i - 300)});
      m.finish_compaction();
    }
  }
  CHECK(m.s.compacted() == revision(4700));
  for (std::uint64_t r = 4700; r <= 5000; r += 37) {
    const std::string n = std::to_string(r);
    CHECK(m.range({.key = "hot", .revision = revision(r)}) ==
          "r5000 1/1 [hot=" + n + " c2 m" + n + " v" + std::to_string(r - 1) + "]");
  }
  CHECK(m.s.held_bytes() == 3 + 301 * 4);
}

// The hash depends only on what can be read. Physical compaction does not change it, and every change does, even if
// only history changes.
// even of history only, moves it.
TEST_CASE("content hash") {
  machine a;
  machine b;
  const auto both = [&](const command& c) {
    a(c);
    b(c);
    b.finish_compaction();
    CHECK(a.s.content_hash() == b.s.content_hash());
    CHECK(a.s.content_hash() == a.s.recompute_content_hash());
    CHECK(b.s.content_hash() == b.s.recompute_content_hash());
    return a.s.content_hash();
  };
  std::vector<std::uint64_t> seen{a.s.content_hash()};
  seen.push_back(both(put{.key = "a", .value = "1"}));
  seen.push_back(both(put{.key = "a", .value = "1"}));
  seen.push_back(both(put{.key = "b", .value = "1"}));
  seen.push_back(both(delete_range{.key = "a"}));
  seen.push_back(both(put{.key = "a", .value = "1"}));
  seen.push_back(both(compact{.revision = revision(3)}));
  seen.push_back(both(compact{.revision = revision(5)}));
  seen.push_back(both(compact{.revision = revision(6)}));
  seen.push_back(both(delete_range{.key = "a", .range_end = rest}));
  seen.push_back(both(compact{.revision = revision(7)}));
  for (std::size_t i = 0; i < seen.size(); ++i)
    for (std::size_t k = 0; k < i; ++k) CHECK(seen[i] != seen[k]);
  both(put{});
  CHECK(a.s.content_hash() == seen.back());
}

// The hash of a version covers key, value and their lengths, at all lengths around the block sizes of the hash
// function.
TEST_CASE("version hash") {
  std::vector<std::uint64_t> hashes;
  for (std::size_t key = 1; key < 20; ++key)
    for (std::size_t value = 0; value < 40; ++value)
      hashes.push_back(version_hash(std::string(key, '\0'), {.value = std::string(value, '\0')}));
  std::sort(hashes.begin(), hashes.end());
  CHECK(std::adjacent_find(hashes.begin(), hashes.end()) == hashes.end());
}

// A compaction is due when history exceeds its limit by a tenth or by the minimum slack, not at every write.
TEST_CASE("due compaction") {
  store s{options{.compaction_slack = 5}};
  log_index index;
  const auto write_up_to = [&](std::uint64_t r) {
    while (s.current() < revision(r)) {
      index = index.next();
      REQUIRE(s.apply(index, put{.key = "a", .value = "1"}).has_value());
    }
  };
  const auto keep = [&](std::uint64_t revisions) {
    index = index.next();
    REQUIRE(s.apply(index, configure{.keep_revisions = revisions}).has_value());
  };
  write_up_to(15);
  CHECK_FALSE(s.due_compaction().has_value()); // there are no settings yet
  keep(0);
  CHECK_FALSE(s.due_compaction().has_value());
  keep(10);
  CHECK_FALSE(s.due_compaction().has_value());
  write_up_to(16);
  CHECK(s.due_compaction() == revision(6));
  index = index.next();
  REQUIRE(s.apply(index, compact{.revision = revision(6)}).has_value());
  CHECK_FALSE(s.due_compaction().has_value());
  write_up_to(21);
  CHECK_FALSE(s.due_compaction().has_value());
  write_up_to(22);
  CHECK(s.due_compaction() == revision(12));
  keep(100);
  write_up_to(116);
  CHECK_FALSE(s.due_compaction().has_value());
  write_up_to(117);
  CHECK(s.due_compaction() == revision(17));
}

// A key that was deleted at the floor and is created again is a new key, whether or not the old one was freed.
TEST_CASE("a key that was deleted at the floor can be created again") {
  for (int freed = 0; freed < 5; ++freed) {
    CAPTURE(freed);
    machine m;
    m(put{.key = "a", .value = "1"});
    m(delete_range{.key = "a"});
    m(compact{.revision = revision(3)});
    (void)m.s.compact_step(static_cast<std::size_t>(freed));
    m(put{.key = "a", .value = "2"});
    CHECK(m.all() == "r4 1/1 [a=2 c4 m4 v1]");
    CHECK(m.all(3) == "r4 0/0 []");
    m(compact{.revision = revision(4)});
    m.finish_compaction();
    CHECK(m.all() == "r4 1/1 [a=2 c4 m4 v1]");
    CHECK(m.s.held_bytes() == 2);
    CHECK(m.s.content_hash() == m.s.recompute_content_hash());
  }
}

// A new key also takes history until it is compacted, because the change is remembered.
TEST_CASE("creations take history") {
  machine m;
  for (int i = 0; i < 1000; ++i) m(put{.key = std::to_string(i), .value = "1"});
  CHECK(m.s.history_bytes() >= 16'000);
  CHECK(m.s.history_bytes() <= 64'000);
  m(compact{.revision = revision(501)});
  CHECK(m.s.history_bytes() <= 32'000);
  m(compact{.revision = m.s.current()});
  CHECK(m.s.history_bytes() == 0);
}

// Large values leave large history. A compaction removes enough revisions to get a tenth below the limit, however few
// they are. History of deletions counts as well.
TEST_CASE("a compaction is due when history exceeds its bytes") {
  machine m;
  constexpr std::size_t value_bytes = 100'000;
  const std::string value(value_bytes, 'v');
  const std::uint64_t most = history_bytes_least;
  m(configure{.keep_revisions = 0, .history_bytes_max = most});
  for (int i = 0; i < 10; ++i) m(put{.key = "a", .value = value});
  CHECK(m.s.history_bytes() >= 9 * value_bytes);
  CHECK(m.s.stored_bytes() >= 10 * value_bytes);
  CHECK_FALSE(m.s.due_compaction().has_value());
  m(put{.key = "a", .value = value});
  m(put{.key = "a", .value = value});
  const auto due = m.s.due_compaction();
  REQUIRE(due.has_value());
  CHECK(*due > revision(2));
  CHECK(*due < m.s.current());
  m(compact{.revision = *due});
  CHECK(m.s.history_bytes() <= most - most / 10);
  CHECK(m.s.history_bytes() >= most - most / 10 - 2 * value_bytes);
  CHECK_FALSE(m.s.due_compaction().has_value());

  m(delete_range{.key = "a"});
  m(put{.key = "b", .value = value});
  m(delete_range{.key = "b"});
  CHECK(m.s.keys() == 0);
  REQUIRE(m.s.due_compaction().has_value());
  m(compact{.revision = m.s.current()});
  CHECK(m.s.history_bytes() == 0);
  CHECK(m.s.stored_bytes() == 0);
}

// The settings are part of the state. A change takes effect only if all settings fit together.
TEST_CASE("settings") {
  machine m;
  CHECK_FALSE(m.s.settings().has_value());
  const std::uint64_t none = m.s.content_hash();
  m(configure{.keep_revisions = 5, .initial = true});
  settings want{.keep_revisions = 5};
  CHECK(m.s.settings() == want);
  CHECK(m.s.content_hash() != none);
  m(configure{.keep_revisions = 6, .initial = true}); // another command was first
  CHECK(m.s.settings() == want);
  m(configure{.history_bytes_max = 8 * history_bytes_least, .quota_bytes = 16 * history_bytes_least});
  want.history_bytes_max = 8 * history_bytes_least;
  want.quota_bytes = 16 * history_bytes_least;
  CHECK(m.s.settings() == want);
  const std::uint64_t before = m.s.content_hash();
  CHECK(m(configure{.history_bytes_max = 9 * history_bytes_least}).contains("half of storage.quota_bytes"));
  CHECK(m(configure{.quota_bytes = 15 * history_bytes_least}).contains("half of storage.quota_bytes"));
  CHECK(m(configure{.history_bytes_max = history_bytes_least - 1}).contains("1 MiB or more"));
  CHECK(m.s.settings() == want);
  CHECK(m.s.content_hash() == before);
  m(configure{.quota_bytes = 0});
  CHECK(m.s.settings()->quota_bytes == 0);
  // The maximum age is absent or within its limits. Without it, the hash is as before the feature existed.
  const std::uint64_t without = m.s.content_hash();
  CHECK(m(configure{.keep_for_ms = keep_for_ms_least - 1}).contains("1s to 87600h"));
  CHECK(m(configure{.keep_for_ms = keep_for_ms_most + 1}).contains("1s to 87600h"));
  m(configure{.keep_for_ms = keep_for_ms_most});
  CHECK(m.s.settings()->keep_for_ms == keep_for_ms_most);
  const std::uint64_t longest = m.s.content_hash();
  CHECK(longest != without);
  m(configure{.keep_for_ms = keep_for_ms_least});
  CHECK(m.s.content_hash() != longest);
  m(configure{.keep_for_ms = 0});
  CHECK(m.s.content_hash() == without);
  CHECK(needed_level(configure{.keep_for_ms = 0}, {}) == age_level);
  CHECK(needed_level(configure{.keep_revisions = 1}, {}) == 0);
  CHECK(m.s.current() == revision(1)); // settings do not create revisions
}

// The read began before the compaction and needs versions that the compaction hides.
TEST_CASE("a compaction keeps the versions that a slow read needs") {
  machine m;
  std::vector<std::string> keys;
  for (int i = 0; i < 50; ++i) keys.push_back("k" + std::to_string(10 + i));
  for (const std::string& k : keys) m(put{.key = k, .value = "old"});
  const revision then = m.s.current();
  for (const std::string& k : keys) m(put{.key = k, .value = "new"});
  range_request past;
  past.key = "k";
  past.range_end = "l";
  past.revision = then;
  reading slow(m.s, past);
  REQUIRE_FALSE(slow.proceed(5));
  m(compact{.revision = m.s.current()});
  m.finish_compaction();
  while (!slow.proceed(5)) {
  }
  const auto found = slow.take_range();
  REQUIRE(found.has_value());
  CHECK(found->kvs.size() == keys.size());
  CHECK(std::all_of(found->kvs.begin(), found->kvs.end(), [](const auto& k) { return k.value == "old"; }));
}

} // namespace quorumd::kv::test::compaction_test
