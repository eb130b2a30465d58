#include "tests/daemon/kv/watch_text.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace quorumd::kv::test::watch_flow_test {
namespace {

/// Puts as one revision. The event of each value takes 100 bytes.
txn puts(const std::string& keys) {
  static const std::string value(35, 'v');
  txn t;
  for (const char& key : keys) t.success.push_back({put{.key = {&key, 1}, .value = value}});
  return t;
}

/// The keys of the events, and "..." if the revision continues.
std::string short_form(const std::string& line) {
  std::string out;
  for (std::size_t at = 0; at != std::string::npos; at = line.find("; ", at)) out += line[at += at == 0 ? 0 : 2];
  return out + (!line.contains("...") ? "" : "...");
}
lines short_forms(const lines& all) {
  lines out;
  for (const std::string& line : all) out.push_back(short_form(line));
  return out;
}

} // namespace

TEST_CASE("retained history serves watchers after an automatic compaction, within its limit") {
  watched m;
  m.s.retain_history(m.s.current(), 2 * (version_overhead + 1));
  for (const char* value : {"1", "2", "3", "4"}) m(put{.key = "a", .value = value});
  m(compact{.revision = revision(5), .automatic = true});
  CHECK_FALSE(m.s.compact_step(no_bound));
  CHECK(m.s.content_hash() == m.s.recompute_content_hash());
  CHECK_FALSE(m.s.readable(revision(4)));
  CHECK(m.refused({.key = "a", .start = revision(2)}) != "added");
  m.add({.key = "a", .start = revision(4), .prev_kv = true});
  lines expected{"cancelled 5"};
  SUBCASE("it has the previous versions") {
    expected = {"a=3 c2 m4 v3 was [a=2 c2 m3 v2]; a=4 c2 m5 v4 was [a=3 c2 m4 v3] | 5"};
  }
  SUBCASE("a client's compaction removes it") {
    m(compact{.revision = revision(5)});
  }
  SUBCASE("released history does not return") {
    m.s.retain_history({}, 0);
    m.s.retain_history(revision(3), no_bound);
  }
  m.catch_up();
  CHECK(m.sink.take() == expected);
}

// A watcher whose sink has no room gets nothing until resume(). Then it gets everything that it missed.
TEST_CASE("a slow watcher falls out of step and catches up") {
  watched m;
  const watch_id slow = m.add({.key = "a"}, 1);
  m.add({.key = "a"}, 2);
  m(put{.key = "a", .value = "1"});
  m.sink.full.insert(1);
  for (const char* value : {"2", "3", "4"}) m(put{.key = "a", .value = value});
  CHECK(m.sink.take(1) == lines{"a=1 c2 m2 v1 | 2"});
  CHECK(m.sink.take(2).size() == 4);
  CHECK(m.hub.progress(slow) == revision(2));
  CHECK_FALSE(m.hub.in_step(m.sink));
  const int asked = m.sink.asked;
  m.catch_up();
  CHECK(m.sink.asked == asked);
  m.hub.resume(m.sink); // there is still no room
  m.catch_up();
  CHECK(m.sink.asked == asked + 1);
  CHECK(m.sink.take(1).empty());
  m.sink.full.clear();
  m.hub.resume(m.sink);
  m(put{.key = "a", .value = "5"});
  CHECK(m.sink.take(1).empty());
  m.catch_up();
  CHECK(m.sink.take(1) == lines{"a=2 c2 m3 v2; a=3 c2 m4 v3; a=4 c2 m5 v4; a=5 c2 m6 v5 | 6"});
  CHECK(m.hub.in_step(m.sink));
  m(put{.key = "a", .value = "6"});
  CHECK(m.sink.take(1) == lines{"a=6 c2 m7 v6 | 7"});
}

// A watcher whose next changes are compacted is cancelled, and learns where history begins.
TEST_CASE("compaction overtakes a watcher") {
  watched m;
  for (const char* value : {"1", "2", "3"}) m(put{.key = "a", .value = value});
  m.add({.key = "a", .start = revision(2)}, 1);
  m.add({.key = "", .range_end = rest, .start = revision(3)}, 2);
  const watch_id slow = m.add({.key = "a"}, 3);
  m.sink.full.insert(3);
  m(put{.key = "a", .value = "4"});
  m(put{.key = "a", .value = "5"});
  m(compact{revision(3)});
  m.finish_compaction();
  m.catch_up();
  CHECK(m.sink.take(1) == lines{"cancelled 3"});
  CHECK(m.sink.take(2) == lines{"a=2 c2 m3 v2; a=3 c2 m4 v3; a=4 c2 m5 v4; a=5 c2 m6 v5 | 6"});
  m(compact{revision(6)});
  m.finish_compaction();
  m.hub.resume(m.sink);
  m.catch_up();
  CHECK(m.sink.take(3) == lines{"cancelled 6"});
  CHECK_FALSE(m.hub.progress(slow).has_value());
  CHECK(m.hub.size() == 1);
}

// Watchers in step are cancelled if a revision that they need was compacted before its delivery. The others stay.
TEST_CASE("compaction overtakes those in step") {
  watched m;
  m.add({.key = "a", .range_end = "z"}, 1);
  m.add({.key = "a"}, 2);
  m.machine::operator()(puts("abcdef"));
  CHECK_FALSE(m.hub.advance(3));
  m.add({.key = "a"}, 3);
  m.machine::operator()(put{.key = "a", .value = "1"});
  m.machine::operator()(compact{revision(3)});
  m.finish_compaction();
  CHECK(m.hub.advance(no_bound));
  CHECK(m.sink.take(1) == lines{"cancelled 3"});
  CHECK(m.sink.take(2) == lines{"cancelled 3"});
  CHECK(m.sink.take(3) == lines{"a=1 c2 m3 v2 | 3"});
}

// A revision is split only if it alone exceeds a batch. All parts except the last say that more follows.
TEST_CASE("a large revision comes in parts") {
  for (const bool past : {false, true})
    for (const std::size_t visits : {std::size_t{1}, std::size_t{3}, no_bound}) {
      CAPTURE(past);
      CAPTURE(visits);
      watched m({.batch_bytes_max = 300, .turn_visits = visits});
      const auto add = [&](const watch_options& o, std::uint64_t tag) {
        watch_options with_start = o;
        if (past) with_start.start = revision(2);
        m.add(with_start, tag);
      };
      const auto watch = [&] {
        add({.key = "a", .range_end = "z"}, 1);
        add({.key = "c", .range_end = "f"}, 2);
        add({.key = "e", .range_end = "z"}, 3);
        add({.key = "c"}, 4);
      };
      if (!past) watch();
      for (const char* keys : {"ab", "abcdefg", "abc", "d"}) {
        m.machine::operator()(puts(keys));
        while (!m.hub.advance(visits)) {
        }
      }
      if (past) watch();
      while (!m.hub.catch_up(visits)) {
      }
      CHECK(short_forms(m.sink.take(1)) == lines{"ab", "abc...", "def...", "g", "abc", "d"});
      const auto joined = [&](std::uint64_t tag) {
        std::string all;
        for (const std::string& each : m.sink.take(tag)) all += short_form(each);
        return all;
      };
      CHECK(joined(2) == "cdecd");
      CHECK(joined(3) == "efg");
      CHECK(joined(4) == "cc");
    }
}

// Watchers with equal options share one delivery, even if they have different sinks.
TEST_CASE("equal watchers share a delivery") {
  watched m;
  recorder other;
  for (std::uint64_t tag = 0; tag < 10'000; ++tag)
    REQUIRE(m.hub.add({.key = "a"}, tag % 1000 == 0 ? other : m.sink, tag).has_value());
  REQUIRE(m.hub.add({.key = "a", .no_delete = true}, m.sink, 10'000).has_value());
  m(put{.key = "a", .value = "1"});
  CHECK(m.sink.numbers.size() == 2);
  CHECK(other.numbers.size() == 1);
  CHECK(m.sink.numbers.contains(*other.numbers.begin()));
  CHECK(m.sink.calls < 200);
  for (std::uint64_t tag = 0; tag <= 10'000; ++tag)
    REQUIRE((tag % 1000 == 0 && tag != 10'000 ? other : m.sink).take(tag) == lines{"a=1 c2 m2 v1 | 2"});
  for (std::uint64_t tag = 0; tag < 10'000; ++tag)
    REQUIRE(m.hub.add({.key = "a", .start = revision(2)}, m.sink, tag).has_value());
  m.sink.numbers.clear();
  m.catch_up();
  CHECK(m.sink.numbers.size() <= 10'000 / 256 + 1);
}

// Watchers of other keys do not make a change more expensive.
TEST_CASE("a change visits only the watchers that it concerns") {
  watched m;
  std::vector<std::string> keys;
  for (int i = 0; i < 100'000; ++i) {
    keys.push_back("k" + std::to_string(i));
    m.add({.key = keys.back()});
    if (i % 10 == 0) m.add({.key = keys.back(), .range_end = keys.back() + "0"});
  }
  m.machine::operator()(put{.key = "k777", .value = "1"});
  CHECK(m.hub.advance(8));
  CHECK(m.sink.take().size() == 1);
  m.machine::operator()(put{.key = "k770", .value = "1"});
  CHECK(m.hub.advance(8));
  CHECK(m.sink.take().size() == 2);
  CHECK(m.sink.asked == 3);
}

// A delivery to many watchers runs in slices, while watchers are added, cancelled and stalled. Each gets it once.
TEST_CASE("a delivery in slices") {
  for (const std::size_t visits : {1, 2, 3, 7}) {
    CAPTURE(visits);
    watched m;
    std::vector<watch_id> ids;
    for (std::uint64_t tag = 0; tag < 100; ++tag) ids.push_back(m.add({.key = "a"}, tag));
    m.sink.full = {5, 50, 99};
    m.machine::operator()(put{.key = "a", .value = "1"});
    std::uint64_t late = 100;
    for (; !m.hub.advance(visits); ++late) {
      m.add({.key = "a"}, late);
      if (late % 3 == 0) m.hub.cancel(ids[late % 100]); // usually one that was served
    }
    for (std::uint64_t tag = 0; tag < 100; ++tag) {
      CAPTURE(tag);
      const lines got = m.sink.take(tag);
      const lines want = m.sink.full.contains(tag) ? lines{} : lines{"a=1 c2 m2 v1 | 2"};
      CHECK((got == want || (got.empty() && !m.hub.progress(ids[tag]))));
    }
    m.sink.full.clear();
    m.hub.resume(m.sink);
    m.catch_up();
    CHECK(m.hub.in_step(m.sink));
    m(put{.key = "a", .value = "2"});
    CHECK(late > 110);
    while (late-- > 100) CHECK(m.sink.take(late) == lines{"a=2 c2 m3 v2 | 3"});
  }
}

// The next command waits only for the first slice. Watchers that were not served catch up and get everything once.
TEST_CASE("a delivery does not delay the next command") {
  watched m;
  for (std::uint64_t tag = 0; tag < 1000; ++tag) m.add({.key = "a"}, tag);
  for (std::uint64_t tag = 1000; tag < 1010; ++tag) m.add({.key = "b"}, tag);
  m.machine::operator()(put{.key = "a", .value = "1"});
  CHECK_FALSE(m.hub.advance(10));
  CHECK(m.hub.advance(1000, true));
  const int served = m.sink.asked;
  CHECK(served < 20);
  m.machine::operator()(put{.key = "a", .value = "2"});
  CHECK_FALSE(m.hub.in_step(m.sink));
  CHECK(m.hub.advance(30)); // only the watchers that were served
  CHECK(m.sink.asked == 2 * served);
  m(put{.key = "b", .value = "3"});
  m.catch_up();
  CHECK(m.hub.in_step(m.sink));
  std::size_t twice = 0;
  for (std::uint64_t tag = 0; tag < 1000; ++tag) {
    const lines got = m.sink.take(tag);
    if (got == lines{"a=1 c2 m2 v1 | 2", "a=2 c2 m3 v2 | 3"})
      ++twice;
    else
      CHECK(got == lines{"a=1 c2 m2 v1; a=2 c2 m3 v2 | 4"});
  }
  CHECK(twice == static_cast<std::size_t>(served));
  for (std::uint64_t tag = 1000; tag < 1010; ++tag) CHECK(m.sink.take(tag) == lines{"b=3 c4 m4 v1 | 4"});
}

// A cancelled watcher gets nothing more, whatever its state was.
TEST_CASE("cancel") {
  watched m;
  m(put{.key = "a", .value = "1"});
  const watch_id in_step = m.add({.key = "a"}, 1);
  const watch_id catching_up = m.add({.key = "a", .start = revision(1)}, 2);
  const watch_id slow = m.add({.key = "a"}, 3);
  const watch_id later = m.add({.key = "a", .start = revision(9)}, 4);
  m.sink.full.insert(3);
  m(put{.key = "a", .value = "2"});
  (void)m.sink.take(1);
  m.sink.full.clear();
  for (const watch_id id : {in_step, catching_up, slow, later, watch_id(77)}) m.hub.cancel(id);
  for (const watch_id id : {in_step, catching_up, slow, later}) m.hub.cancel(id);
  CHECK(m.hub.size() == 0);
  CHECK_FALSE(m.hub.progress(in_step).has_value());
  m.hub.resume(m.sink);
  m(put{.key = "a", .value = "3"});
  m.catch_up();
  for (std::uint64_t tag = 1; tag <= 4; ++tag) CHECK(m.sink.take(tag).empty());
}

// A watcher that reads all of history does not delay one that reads a little.
TEST_CASE("catching up goes in turns") {
  watched m({.turn_visits = 10});
  for (int i = 0; i < 1000; ++i) m(put{.key = "a", .value = "1"});
  m.add({.key = "a", .range_end = "b", .start = revision(2)}, 1);
  m.add({.key = "a", .range_end = "c", .start = revision(995)}, 2);
  m.add({.key = "b", .start = revision(2)}, 3);
  CHECK_FALSE(m.hub.catch_up(20));
  CHECK(m.sink.take(1).size() == 1);
  CHECK(m.sink.take(2).size() == 1);
  m(put{.key = "b", .value = "1"});
  CHECK(m.sink.take(1).empty());
  CHECK(m.sink.take(2).size() == 1);
  CHECK(m.sink.take(3).size() == 1);
}

// Each watch would visit 20,000 changes by itself: 20 million in all.
TEST_CASE("watches that resume far back do not each pay for the whole history") {
  constexpr std::uint64_t watches = 1000;
  watched m;
  const auto prefix_of = [](std::uint64_t i) { return "w" + std::to_string(i) + "/"; };
  for (std::uint64_t i = 0; i < watches; ++i) m(put{.key = prefix_of(i) + "a", .value = "1"});
  for (int i = 0; i < 20'000; ++i) m(put{.key = "other" + std::to_string(i % 100), .value = "x"});
  SUBCASE("each has a prefix of its own") {
    for (std::uint64_t i = 0; i < watches; ++i) {
      m(put{.key = prefix_of(i) + "b", .value = "2"});
      m(delete_range{.key = prefix_of(i) + "a"});
      m.add({.key = prefix_of(i), .range_end = prefix_end(prefix_of(i)), .start = revision(2)}, i);
    }
    CHECK(m.hub.catch_up(50 * watches));
    for (std::uint64_t i = 0; i < watches; ++i) {
      const std::string all = m.sink.take(i).at(0);
      CHECK(all.starts_with(prefix_of(i) + "a=1"));
      CHECK(all.find("; " + prefix_of(i) + "b=2") < all.find("; -" + prefix_of(i) + "a"));
    }
  }
  SUBCASE("they share a prefix with many keys, and each has a start of its own") {
    for (std::uint64_t i = 0; i < watches; ++i) m(put{.key = prefix_of(i) + "b", .value = "2"});
    for (int i = 0; i < 20'000; ++i) m(put{.key = "other", .value = "x"});
    const revision start = m.s.current() - 19'999;
    m(delete_range{.key = "w0/a"});
    for (std::uint64_t i = 0; i < watches; ++i) m.add({.key = "w", .range_end = "x", .start = start + i}, i);
    CHECK(m.hub.catch_up(2500 * watches));
    for (std::uint64_t i = 0; i < watches; ++i) CHECK(m.sink.take(i).at(0).starts_with("-w0/a"));
  }
}

} // namespace quorumd::kv::test::watch_flow_test
