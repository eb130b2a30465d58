#include "tests/model/hotstuff/bare_member.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

namespace quorumd::hotstuff::model {
namespace {

const node_id liar(4);

vote vote_of_liar(std::uint64_t step, std::uint8_t block) {
  const test::toy_crypto key(test::toy_crypto::key_of(3));
  vote v{epoch_number(1), {view_number(1), step}, {std::byte{block}}, {}};
  v.value = key.sign(notary(key, {}).vote_text(v.epoch, v.at, v.block));
  return v;
}

std::vector<node_id> receivers_of(const evidence& e, const ready& r) {
  std::vector<node_id> all;
  for (const outgoing& o : r.messages)
    if (const auto* sent = std::get_if<evidence>(&o.what); sent != nullptr && *sent == e)
      all.insert(all.end(), o.to.begin(), o.to.end());
  return all;
}

struct evidence_rig {
  const toy_cluster cluster{{{1, 1, 1, 1}}};
  bare_member leader{cluster, 0};
  bare_member follower{cluster, 1};
  const evidence proof{liar, vote_of_liar(0, 1), vote_of_liar(0, 2)};
};

} // namespace

TEST_CASE_FIXTURE(evidence_rig, "two votes in one round are kept as evidence, passed on, and survive a restart") {
  leader.engine().take(liar, proof.first);
  leader.engine().take(liar, proof.second);
  const ready out = leader.flush({});
  CHECK(out.accused == std::vector{proof});
  const std::vector others{node_id(2), node_id(3), liar};
  CHECK(receivers_of(proof, out) == others);

  leader.restart({});
  CHECK(leader.engine().accusations() == std::vector{proof});
  CHECK(receivers_of(proof, leader.flush({})) == others);
}

TEST_CASE_FIXTURE(evidence_rig, "a member keeps and passes on the first evidence against another, and no more") {
  follower.engine().take(leader.id(), proof);
  CHECK(receivers_of(proof, follower.flush({})).size() == 3);
  follower.engine().take(node_id(3), proof);
  follower.engine().take(liar, evidence{liar, vote_of_liar(1, 1), vote_of_liar(1, 2)});
  const ready out = follower.flush({});
  CHECK(out.accused.empty());
  CHECK(receivers_of(proof, out).empty());
  CHECK(follower.engine().accusations() == std::vector{proof});
}

TEST_CASE_FIXTURE(evidence_rig, "a repeated vote, or votes in two rounds, are no evidence") {
  for (const vote& v : {proof.first, proof.first, vote_of_liar(1, 2)}) leader.engine().take(liar, v);
  CHECK(leader.flush({}).accused.empty());
}

TEST_CASE_FIXTURE(evidence_rig, "false evidence accuses nobody, and its sender is refused") {
  vote forged = proof.second;
  forged.value = proof.first.value;
  for (const evidence& e : {evidence{liar, proof.first, forged},
                            {liar, proof.first, proof.first},
                            {liar, proof.first, vote_of_liar(1, 2)},
                            {leader.id(), proof.first, proof.second}}) {
    follower.engine().take(node_id(3), e);
    const ready out = follower.flush({});
    REQUIRE(out.refused.size() == 1);
    CHECK(out.refused[0].from == node_id(3));
    CHECK(follower.engine().accusations().empty());
  }
}

} // namespace quorumd::hotstuff::model
