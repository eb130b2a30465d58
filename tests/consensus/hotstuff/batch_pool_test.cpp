#include "consensus/hotstuff/batch_pool.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "tests/sim/prng.hpp"
#include "tests/support/toy_crypto.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {
namespace {

const node_id forking(4);

batch_ref batch_after(const origin_head& head, std::uint64_t variant) {
  batch b{.origin = forking, .sequence = head.sequence + 1, .previous = head.id, .boot = boot_id(variant), .body = {}};
  b.id = id_of(test::toy_crypto({}), b);
  return std::make_shared<const batch>(std::move(b));
}

} // namespace

TEST_CASE("the leader's next block takes all that a follower passes, or ends its branch, despite the origin's rivals") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    sim::prng dice(seed);
    std::vector<batch_ref> passed;
    for (origin_head head; passed.size() < 8; head = {passed.back()->sequence, passed.back()->id})
      passed.push_back(batch_after(head, 1));
    batch_pool leader;
    leader.advance(forking, {}, {}, {});
    const auto offer = [&](const batch_ref& b, bool from_origin) {
      if (leader.wants(*b, from_origin)) leader.add(b, {});
    };
    const auto mislead = [&] {
      for (std::uint64_t left = dice.below(6); left != 0; --left) {
        const batch& real = *passed[dice.below(passed.size())];
        offer(batch_after({real.sequence - 1, dice.per_mille(100) ? real.previous : real.id}, dice.between(1, 2)),
              true);
      }
    };
    for (const batch_ref& b : passed) {
      mislead();
      offer(b, false);
    }
    mislead();
    const std::vector<batch_ref> chosen = leader.select({});
    REQUIRE_FALSE(chosen.empty());
    CHECK((chosen.size() == passed.size() || chosen.back()->id != passed[chosen.size() - 1]->id));
  }
}

TEST_CASE("a commit moves the timer by its credit, and a commit of another branch restarts it") {
  const batch_ref first = batch_after({}, 1);
  for (const batch_ref& held : {first, batch_after({}, 2)}) {
    batch_pool follower;
    follower.advance(forking, {}, {}, {});
    follower.add(batch_after({first->sequence, first->id}, 1), {});
    follower.add(held, {});
    follower.advance(forking, {first->sequence, first->id}, millis(500), millis(60));
    CHECK(follower.waits_since(forking) == millis(held == first ? 60 : 500));
  }
}

} // namespace quorumd::hotstuff
