#include "daemon/kv/record.hpp"

#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <string>
#include <utility>

namespace record_test {

using namespace quorumd;
using namespace quorumd::kv;

namespace {

page_heap pages;

version::owner numbered(std::uint64_t n) {
  return version::make(pages, {.value = std::to_string(n), .mod = revision(n), .number = n}, 0);
}

} // namespace

TEST_CASE("a record keeps any number of versions in order") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    sim::prng random(seed);
    const record::owner r = record::make(pages, "key");
    std::deque<std::uint64_t> expected;
    std::uint64_t next = 1;
    for (int phase = 0; phase < 40; ++phase) {
      const std::uint64_t what = random.below(3);
      for (std::uint64_t n = random.below(random.coin() ? 10 : 300); n > 0; --n) {
        if (what == 0) {
          r->push(numbered(next));
          expected.push_back(next++);
        } else if (expected.size() > 1) {
          if (what == 1) {
            r->pop_oldest();
            expected.pop_front();
          } else {
            r->pop_newest();
            expected.pop_back();
          }
        }
      }
      REQUIRE(r->size() == expected.size());
      for (std::size_t i = 0; i < expected.size(); ++i) {
        REQUIRE((*r)[i].mod.value() == expected[i]);
        REQUIRE((*r)[i].stored() == std::to_string(expected[i]));
      }
      if (!expected.empty()) CHECK(r->at(revision(expected.front()))->number() == expected.front());
    }
  }
}

TEST_CASE("a short history keeps its order through deletions, undoing and compaction") {
  sim::prng random(1);
  const record::owner r = record::make(pages, "key");
  std::deque<std::pair<std::uint64_t, bool>> expected; // the revision, and whether it is a tombstone
  for (std::uint64_t next = 1; next <= 20'000; ++next) {
    const std::uint64_t what = random.below(5);
    if (what == 0 || expected.empty()) {
      r->push(numbered(next));
      expected.emplace_back(next, false);
    } else if (what == 1 && r->live()) {
      r->push_tombstone(pages, revision(next), 7);
      expected.emplace_back(next, true);
    } else if (what == 2) {
      r->pop_newest();
      expected.pop_back();
    } else if (expected.size() > 1) {
      r->pop_oldest();
      expected.pop_front();
    }
    REQUIRE(r->size() == expected.size());
    for (std::size_t i = 0; i < expected.size(); ++i)
      REQUIRE(std::pair((*r)[i].mod.value(), (*r)[i].tombstone()) == expected[i]);
    REQUIRE(r->live() == (!expected.empty() && !expected.back().second));
  }
}

// The create revision, the number, the hash and the lease are stored only if needed, before the value.
TEST_CASE("a version returns its parts and its hash, whatever the size of its value") {
  for (std::size_t bytes = 0; bytes < 300; ++bytes)
    for (const lease_id lease : {lease_id(), lease_id(UINT64_MAX)})
      for (const std::uint64_t number : {std::uint64_t{1}, std::uint64_t{4}, UINT64_MAX}) {
        const std::string value(bytes, 'v');
        const version_parts parts{value, revision(number == 1 ? 9 : 2), revision(9), UINT32_MAX, number, lease};
        const version::owner v = version::make(pages, parts, version_hash("key", parts));
        REQUIRE(v->create() == parts.create);
        REQUIRE(v->number() == number);
        REQUIRE(v->stored() == value);
        REQUIRE(v->lease() == lease);
        REQUIRE(v->hash("key") == version_hash("key", parts));
        const deletion_hashes both = v->hashes_of_deletion("key", revision(10), 3);
        REQUIRE(both.deleted == v->hash("key"));
        REQUIRE(both.tombstone == version_hash("key", {.mod = revision(10), .sub = 3}));
        REQUIRE(version_hash("key", v->parts(v->stored())) == version_hash("key", parts));
      }
}

TEST_CASE("a record without versions is not live, and keeps a key of any length") {
  for (std::size_t bytes = 0; bytes < 40; ++bytes) {
    const std::string key(bytes, 'k');
    const record::owner r = record::make(pages, key);
    r->push(numbered(1));
    CHECK(r->live());
    r->pop_newest();
    CHECK(r->size() == 0);
    CHECK_FALSE(r->live());
    CHECK(r->at(revision(1)) == nullptr);
    CHECK(r->key() == key);
  }
}

// Moving them would delay everything else, by 13 ms for a key with 100,000 versions.
TEST_CASE("a key with many versions does not move them when it gets more") {
  const record::owner r = record::make(pages, "key");
  std::uint64_t n = 0;
  while (n < 1000) r->push(numbered(++n));
  const version* const first = &(*r)[0];
  while (n < 100'000) r->push(numbered(++n));
  CHECK(&(*r)[0] == first);
}

} // namespace record_test
