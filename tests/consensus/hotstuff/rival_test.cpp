#include "tests/model/hotstuff/bare_member.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <deque>

namespace quorumd::hotstuff::model {

TEST_CASE("a batch from before a restart that loses does not stall its origin") {
  const toy_cluster cluster{.rows = {{1, 1, 1, 1}}, .names_from = epoch_number(1)};
  std::deque<bare_member> members;
  for (std::size_t seat = 0; seat < cluster.size(); ++seat) members.emplace_back(cluster, seat);
  bare_member& origin = members[1];
  const auto seal = [&](const origin_head& after, std::size_t size) {
    return origin.engine().signatures().seal(
        {.origin = origin.id(), .sequence = after.sequence + 1, .previous = after.id, .body = bytes(size)});
  };
  const batch_ref rival = seal({}, 1);
  const batch_ref first = seal({}, 200'000);
  const batch_ref second = seal({first->sequence, first->id}, 1);
  batch_ref last;
  for (int turn = 0; turn < 50; ++turn) {
    if (turn == 10) origin.engine().submit(first);
    if (turn == 12) {
      origin.engine().take(members[3].id(), rival);
      origin.engine().submit(second);
    }
    for (bare_member& m : members)
      for (const outgoing& o : m.flush({}).messages)
        for (const node_id to : o.to) members[to.value() - 1].engine().take(m.id(), o.what);
  }
  for (const committed_block& c : origin.log())
    if (!c.block->batches.empty()) last = c.block->batches.back();
  CHECK(last == second);
}

} // namespace quorumd::hotstuff::model
