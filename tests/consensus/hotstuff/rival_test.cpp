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

TEST_CASE("a leader that has lost a heavy batch in a restart replaces it, and stays the leader") {
  const toy_cluster cluster{.rows = {{1, 1, 1, 1}}, .names_from = epoch_number(1)};
  std::deque<bare_member> members;
  for (std::size_t seat = 0; seat < cluster.size(); ++seat) members.emplace_back(cluster, seat);
  millis now{};
  const auto run_for = [&](millis length) {
    for (const millis until = now + length; now < until; now += millis(50))
      for (bare_member& m : members)
        for (const outgoing& o : m.flush(now).messages)
          for (const node_id to : o.to) members[to.value() - 1].engine().take(m.id(), o.what);
  };
  run_for(base_timeout);
  const view_number view = members[0].engine().view();
  bare_member& leader = members[members[0].engine().leader().value() - 1];
  const batch_ref lost =
      leader.engine().signatures().seal({.origin = leader.id(), .sequence = 1, .body = bytes(200'000)});
  for (bare_member& m : members)
    if (&m != &leader) m.engine().take(leader.id(), lost);
  run_for(base_timeout);

  leader.write(bytes(200'001));
  run_for(20 * base_timeout);
  CHECK_FALSE(leader.is_waiting());
  for (const bare_member& m : members) CHECK(m.engine().view() == view);
}

} // namespace quorumd::hotstuff::model
