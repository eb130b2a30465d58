// The pages of a store follow its data, whatever was stored before.
#include "daemon/kv/history.hpp"
#include "daemon/kv/reading.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/slabs/page_heap.hpp"
#include "tests/daemon/kv/text.hpp"
#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <format>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace quorumd::kv::test::page_heap_test {
namespace {

constexpr std::uint64_t mib = 1 << 20;

/// No two of its values are similar.
std::string unique_value(sim::prng& random, std::size_t bytes) {
  std::string made(bytes + sizeof(std::uint64_t), '\0');
  for (std::size_t at = 0; at < bytes; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = random.below(UINT64_MAX);
    std::memcpy(&made[at], &word, sizeof word);
  }
  made.resize(bytes);
  return made;
}

void run(store& s, const command& c) {
  REQUIRE(s.apply(s.applied().next(), c).has_value());
}

void forget_history(store& s) {
  run(s, put{.key = "last"});
  run(s, compact{.revision = s.current()});
  (void)s.compact_step(SIZE_MAX);
}

/// The pages that the store's data takes in a new heap.
std::uint64_t needed_bytes(store& s) {
  snapshot_cursor c(s);
  store_builder b(options{}, c.header());
  while (!c.done())
    for (const record_view& r : c.next(mib)) REQUIRE(b.add(r).has_value());
  return b.finish().value()->pages().bytes();
}

} // namespace

TEST_CASE("objects of every size keep their bytes, and leave at most an eighth of their pages unused") {
  page_heap pages;
  for (std::size_t bytes = 16; bytes <= page_heap::slot_bytes_max + 100; bytes += 1 + bytes / 37) {
    CAPTURE(bytes);
    std::vector<char*> all(mib / 4 / bytes + 64);
    for (std::size_t n = 0; n != all.size(); ++n)
      std::fill_n(all[n] = static_cast<char*>(pages.allocate(bytes)), bytes, static_cast<char>(n));
    const std::uint64_t slots_bytes = all.size() * (bytes + 16);
    CHECK(pages.bytes() <= slots_bytes + slots_bytes / 7 + std::max<std::size_t>(16 * bytes, 16'384));
    bool are_whole = true;
    for (std::size_t n = 0; n != all.size(); ++n) {
      are_whole = are_whole && all[n][0] == static_cast<char>(n) && all[n][bytes - 1] == static_cast<char>(n);
      page_heap::release(all[n], bytes);
    }
    CHECK(are_whole);
    CHECK(pages.bytes() == 0);
  }
}

TEST_CASE("a worker destroys one store while another of the same heap is written") {
  const options shared = with_pages({});
  auto old = std::make_unique<store>(shared);
  store s(shared);
  for (int n = 0; n != 5000; ++n) run(*old, put{.key = std::to_string(n), .value = "old"});
  std::jthread worker([&old] { old.reset(); });
  for (int n = 0; n != 5000; ++n) run(s, put{.key = std::to_string(n), .value = "new"});
  worker.join();
  CHECK(s.recompute_content_hash() == s.content_hash());
}

TEST_CASE("after random fills and deletions, one pass leaves little more than the data needs, and never takes more") {
  int passes = 0;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    sim::prng random(seed);
    store s(options{});
    for (int round = 0; round != 3; ++round) {
      const std::string padding(random.coin() ? 0 : random.below(1000), 'k');
      const std::size_t value_bytes = random.below(std::uint64_t{256} << random.below(8));
      const std::size_t count = 4 * mib / (padding.size() + value_bytes + 100);
      const auto key = [&](std::size_t n) { return std::format("{}/{:06}{}", round, n, padding); };
      for (std::size_t n = 0; n != count; ++n) run(s, put{.key = key(n), .value = unique_value(random, value_bytes)});
      const std::size_t gap = 2 + random.below(12);
      for (std::size_t n = 0; n < count; n += gap) run(s, delete_range{.key = key(n + 1), .range_end = key(n + gap)});
      forget_history(s);

      const std::uint64_t before = s.pages().bytes();
      if (s.pages().is_pass_due()) s.begin_moving(s.pages().begin_pass());
      passes += s.is_moving() ? 1 : 0;
      for (; s.is_moving(); s.move_step(1000)) REQUIRE(s.pages().bytes() <= before);
      CHECK_FALSE(s.pages().is_pass_due());
      CHECK(s.pages().bytes() <= needed_bytes(s) + mib + mib / 4);
    }
    CHECK(s.recompute_content_hash() == s.content_hash());
  }
  CHECK(passes >= 15);
}

TEST_CASE("a page that a pass could not empty gets another pass when its objects can move") {
  store s(options{});
  const auto key = [](int n) { return std::format("{:04}{}", n, std::string(2000, 'k')); };
  for (int n = 0; n != 2000; ++n) run(s, put{.key = key(n)});
  for (int n = 0; n != 2000; n += 8) run(s, delete_range{.key = key(n + 1), .range_end = key(n + 8)});
  forget_history(s);
  for (int n = 0; n != 2000 * 70; n += 8) run(s, put{.key = key(n % 2000), .value = std::string(100, 'v')});
  for (const std::uint64_t bytes_max : {8 * mib, mib}) {
    REQUIRE(s.pages().is_pass_due());
    s.begin_moving(s.pages().begin_pass());
    s.move_step(SIZE_MAX);
    CHECK_FALSE(s.pages().is_pass_due());
    CHECK(s.pages().bytes() < bytes_max);
    forget_history(s);
  }
}

TEST_CASE("steady updates reuse their slots, and need no pass") {
  sim::prng random(1);
  store s(options{});
  for (int round = 0; round != 30; ++round) {
    for (int n = 0; n != 2000; ++n)
      run(s, put{.key = std::to_string(random.below(10'000)), .value = unique_value(random, 100 + random.below(200))});
    forget_history(s);
    REQUIRE_FALSE(s.pages().is_pass_due());
  }
}

TEST_CASE("a pass waits only for the readings that began before a move") {
  store s(options{});
  for (int n = 100; n != 200; ++n) run(s, put{.key = std::to_string(n), .value = std::to_string(-n)});
  const range_request all{.key = "1", .range_end = "2"};
  const std::string expected = text(s.range(all));
  std::optional<reading> early(std::in_place, s, all);
  REQUIRE_FALSE(early->proceed(50));
  move_some(s, SIZE_MAX);
  reading late(s, all);
  REQUIRE_FALSE(late.proceed(50));
  CHECK(s.is_moving());
  REQUIRE(early->proceed(SIZE_MAX));
  CHECK(text(early->take_range()) == expected);
  early.reset();
  s.move_step(SIZE_MAX);
  CHECK_FALSE(s.is_moving());
  REQUIRE(late.proceed(SIZE_MAX));
  CHECK(text(late.take_range()) == expected);
}

TEST_CASE("keys that were deleted at the compacted revision are counted, and go without a further write") {
  store s(options{});
  for (int n = 100; n != 200; ++n) run(s, put{.key = std::to_string(n)});
  run(s, delete_range{.key = "1", .range_end = "2"});
  run(s, compact{.revision = s.current()});
  (void)s.compact_step(SIZE_MAX);
  CHECK(s.the_compactor().deleted_bytes() == 100 * (3 + record_overhead));
  CHECK(history(s).size() == 100);
  const std::uint64_t hash = s.content_hash();

  s.the_compactor().forget_oldest_revision();
  (void)s.compact_step(SIZE_MAX);
  CHECK(s.the_compactor().deleted_bytes() == 0);
  CHECK(s.pages().bytes() == 0);
  CHECK(s.history_floor() == s.current().next());
  CHECK(s.content_hash() == hash);
}

} // namespace quorumd::kv::test::page_heap_test
