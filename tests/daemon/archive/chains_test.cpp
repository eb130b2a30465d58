#include "daemon/archive/chains.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

namespace quorumd::archive {
namespace {

/// Two archivers that write pieces and slow snapshots, take over each other's point, and have gaps.
struct random_archive {
  explicit random_archive(std::uint64_t seed)
      : random(seed) {
    for (int step = 0; step != 120; ++step) {
      now_ms += 1 + random() % 1500;
      point_id& tip = tips[random() % 2];
      const point_id fresh(random());
      if (const std::uint64_t what = random() % 30; what == 0) {
        all.push_back({now_ms, std::exchange(tip, fresh), {}, object_name::kind::end});
      } else if (what == 1) {
        tip = tips[0];
      } else if (what < 6) {
        all.push_back({now_ms, tip, fresh, object_name::kind::snapshot});
        if (what != 2) all.push_back({now_ms + random() % 9000, tip, fresh, object_name::kind::seal});
      } else {
        all.push_back({now_ms, std::exchange(tip, fresh), fresh});
      }
    }
  }

  std::mt19937_64 random;
  std::uint64_t now_ms = 0;
  point_id tips[2]{point_id(1), point_id(2)};
  std::vector<object_name> all;
};

} // namespace

TEST_CASE("exactly the listed times have an unbroken chain, and retention keeps all from the cutoff on") {
  std::size_t removed = 0;
  for (std::uint64_t seed = 0; seed != 300; ++seed) {
    CAPTURE(seed);
    random_archive a(seed);
    const chains before(a.all, {});
    const std::uint64_t cutoff_ms = a.random() % a.now_ms;
    for (const object_name& o : before.expired(cutoff_ms, a.tips[0])) removed += std::erase(a.all, o);
    const chains after(a.all, {});
    REQUIRE((before.base_of(a.tips[0]) == nullptr) == (after.base_of(a.tips[0]) == nullptr));
    for (std::uint64_t at_ms = 1000; at_ms < a.now_ms + 12'000; at_ms += 1000) {
      const auto found = after.chain_to(at_ms);
      REQUIRE(found.has_value() == (after.last_good(at_ms) == at_ms));
      if (at_ms >= cutoff_ms) REQUIRE(found.has_value() == before.chain_to(at_ms).has_value());
      if (!found) continue;
      for (point_id point = found->snapshot.from; const object_name& piece : found->pieces)
        REQUIRE(piece.from == std::exchange(point, piece.id));
    }
  }
  CHECK(removed > 5000);
}

TEST_CASE("a restore follows the oldest branch that reaches its time") {
  const point_id fork(1);
  const object_name lost{3500, fork, point_id(3)};
  const object_name later{9000, fork, point_id(4)};
  const object_name snapshot{1000, fork, point_id(2), object_name::kind::snapshot};
  const object_name seal{1100, fork, point_id(2), object_name::kind::seal};
  const chains all({snapshot, seal, lost, later}, {});
  CHECK(all.chain_to(3000).value().pieces == std::vector{lost});
  CHECK(all.chain_to(latest).value().pieces == std::vector{later});
}

TEST_CASE("only exact names are objects") {
  const object_name one{1'798'000'000'123, point_id(10), point_id(255), object_name::kind::piece, true};
  CHECK(one.name() == "2026-12-23T042640.123Z-000000000000000a-00000000000000ff.log.zst.age");
  CHECK(object_name::named(one.name()) == one);
  CHECK(!object_name::named(one.name() + ".part-1"));
  CHECK(!object_name::named("head"));
}

} // namespace quorumd::archive
