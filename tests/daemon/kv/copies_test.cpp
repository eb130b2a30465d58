#include "daemon/kv/reading.hpp"
#include "daemon/kv/snapshot.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <map>
#include <random>
#include <string>

namespace quorumd::kv::test::copies_test {
namespace {

constexpr std::string_view mark_of_c = "quorumd-link/mark/c/";

std::optional<errc> refusal_of(machine& m, const command& c) {
  m.index = m.index.next();
  const result<reply> r = m.s.apply(m.index, c);
  return r ? std::nullopt : std::optional(r.error().code());
}

txn all_of(std::vector<operation> list) {
  return {.compares = {}, .success = std::move(list), .failure = {}};
}

std::map<std::string, std::string> pairs_at(const store& s, revision at) {
  std::map<std::string, std::string> all;
  const auto found = s.range({.key = "c/", .range_end = "c0", .revision = at});
  for (const key_value_view& one : found->kvs) all.emplace(one.key, one.value);
  return all;
}

} // namespace

TEST_CASE("only a command that sets the mark changes a copy") {
  machine m;
  CHECK(needed_level(all_of({{all_of({{put{.key = mark_of_c}}})}}), {}) == link_level);
  m(put{.key = mark_of_c});
  CHECK_FALSE(refusal_of(m, put{.key = "c/a"})); // as in earlier versions
  m(raise_level{link_level});
  txn unused_mark = all_of({{put{.key = "c/a"}}});
  unused_mark.failure.push_back({put{.key = mark_of_c}});
  const std::vector<command> refused{put{.key = "c/"},
                                     delete_range{.key = "c/absent"},
                                     delete_range{.key = "a", .range_end = "c/!"},
                                     delete_range{.key = "c/z", .range_end = "d"},
                                     delete_range{.key = {"\0", 1}, .range_end = {"\0", 1}},
                                     all_of({{put{.key = "b"}}, {all_of({{put{.key = "c/a"}}})}}),
                                     all_of({{delete_range{.key = mark_of_c}}, {put{.key = "c/a"}}}),
                                     all_of({{put{.key = "quorumd-link/mark/d/"}}, {put{.key = "c/a"}}}),
                                     unused_mark};
  const revision before = m.s.current();
  for (const command& c : refused) CHECK(refusal_of(m, c) == errc::is_copy);
  CHECK(m.s.current() == before);
  const std::vector<command> allowed{put{.key = "c"},
                                     put{.key = "c0"},
                                     delete_range{.key = "a", .range_end = "c/"},
                                     delete_range{.key = "c0", .range_end = "d"},
                                     all_of({{put{.key = "c/a"}}, {put{.key = mark_of_c}}}),
                                     delete_range{.key = mark_of_c},
                                     put{.key = "c/a"}};
  for (const command& c : allowed) CHECK_FALSE(refusal_of(m, c));
}

TEST_CASE("copies do not overlap, and follow undone commands and snapshots") {
  machine m;
  m(raise_level{link_level});
  m(put{.key = mark_of_c});
  for (const std::string& prefix :
       {std::string(), std::string("c"), std::string("c/d/"), std::string("q"), std::string(129, 'x')})
    CHECK(refusal_of(m, put{.key = std::string(mark_keys) + prefix}) == errc::mark_invalid);
  CHECK(refusal_of(m, all_of({{put{.key = "quorumd-link/mark/d"}}, {put{.key = "quorumd-link/mark/d/"}}})) ==
        errc::mark_invalid);
  const std::string large(reply_bytes_max, 'v');
  m(put{.key = "large", .value = large});
  const operation read{range_request{.key = "large"}};
  CHECK(refusal_of(m, all_of({{delete_range{.key = mark_of_c}}, {put{.key = "quorumd-link/mark/d/"}}, read, read})) ==
        errc::reply_too_large);
  CHECK_FALSE(refusal_of(m, put{.key = "d/a"}));
  CHECK(refusal_of(m, put{.key = "c/a"}) == errc::is_copy);

  snapshot_cursor cursor(m.s);
  store_builder builder({}, cursor.header());
  for (auto slice = cursor.next(SIZE_MAX); !slice.empty(); slice = cursor.next(SIZE_MAX))
    for (const record_view& r : slice) REQUIRE(builder.add(r).has_value());
  const auto restored = builder.finish();
  CHECK((*restored)->apply(m.index.next(), put{.key = "c/a"}).error().code() == errc::is_copy);
}

// Both ways to find the changes are used: by the history if it is short, and by the keys.
TEST_CASE("the changes between two revisions turn one state into the other, in slices beside writes") {
  std::mt19937 random(std::random_device{}());
  machine m;
  const auto change_one = [&] {
    const std::string key = std::string(1, "bccd"[random() % 4]) + "/" + std::to_string(random() % 60);
    const std::string value = std::to_string(random());
    random() % 3 == 0 ? m(delete_range{.key = key}) : m(put{.key = key, .value = value});
  };
  while (m.s.current() < revision(18'000)) change_one();
  for (const std::uint64_t back : {17'500U, 5000U, 100U, 3U, 1U}) {
    const revision at = m.s.current();
    const revision since = at - back;
    const auto wanted = pairs_at(m.s, at);
    auto copy = pairs_at(m.s, since);
    m.s.pin(since);
    m.s.pin(at);
    std::string next = "c/";
    for (bool more = true; more;) {
      const range_request r{.key = next,
                            .range_end = "c0",
                            .revision = at,
                            .min_mod_revision = since.next(),
                            .page_bytes_max = 1000,
                            .kind = range_kind::changes};
      reading page(m.s, r);
      while (!page.proceed(500)) {
        change_one();
        if (back == 5000) m(compact{since + 10});
        m.s.compact_step(100);
        move_some(m.s, 300);
      }
      const range_reply found = page.take_range().value();
      for (const key_value_view& one : found.kvs) {
        if (one.version == 0)
          REQUIRE(copy.erase(std::string(one.key)) == 1);
        else
          copy[std::string(one.key)] = one.value;
      }
      more = found.more;
      if (more) next = std::string(found.kvs.back().key) + '\0';
    }
    CHECK(copy == wanted);
    m.s.unpin(since);
    m.s.unpin(at);
  }
  CHECK(m.s.range({.key = "c/", .range_end = "c0", .min_mod_revision = revision(5), .kind = range_kind::changes})
            .error()
            .code() == errc::compacted);
}

TEST_CASE("a digest depends on keys and values, and not on revisions") {
  machine one;
  machine other;
  const auto digest = [](const machine& m) {
    return m.s.range({.key = "c/", .range_end = "c0", .kind = range_kind::digest})->digest;
  };
  for (const char* key : {"c/a", "c/b"}) one(put{.key = key, .value = key});
  for (const char* key : {"d", "c/b", "c/a", "c/b"}) other(put{.key = key, .value = key});
  CHECK(digest(one) == digest(other));
  other(put{.key = "c/a", .value = "c/b"});
  other(put{.key = "c/b", .value = "c/a"});
  CHECK(digest(one) != digest(other));
}

} // namespace quorumd::kv::test::copies_test
