#include "consensus/hotstuff/codec.hpp"
#include "tests/model/hotstuff/bare_member.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::hotstuff::model {
namespace {

/// The leader writes 12 MB a second and sends the victim none of it. It claims to be far ahead, and answers each
/// question late and with nothing.
class starved_member {
 public:
  explicit starved_member(millis delay)
      : delay_(delay) {
    for (std::size_t seat = 0; seat < cluster_.size(); ++seat) members_.emplace_back(cluster_, seat);
  }

  void step(millis now) {
    for (bare_member& m : members_) m.engine().set_time(now);
    if (now.count() % 50 == 0) leader().write(bytes(600'000));
    victim().write({});
    if (now == answer_at_) victim().engine().take(leader().id(), answer{});
    const standing start{beginning_of(cluster_.committee_of(epoch_number(1), {})), std::nullopt};
    victim().engine().take(leader().id(), news{start, block_height(1'000'000)});
    for (bool more = true; std::exchange(more, false);)
      for (bare_member& m : members_)
        for (const outgoing& o : m.flush(now).messages) {
          more = true;
          for (const node_id to : o.to) deliver(m.id(), to, o.what, now);
        }
  }
  [[nodiscard]] bare_member& leader() { return members_[0]; }
  [[nodiscard]] bare_member& victim() { return members_[1]; }

 private:
  void deliver(node_id from, node_id to, const message& m, millis now) {
    if (from == leader().id() && to == victim().id()) return;
    if (from == victim().id() && to == leader().id() && std::holds_alternative<fetch>(m))
      answer_at_ = now + delay_;
    else
      members_[to.value() - 1].engine().take(from, m);
  }

  const toy_cluster cluster_{{{1, 1, 1, 1}}};
  std::deque<bare_member> members_;
  const millis delay_;
  millis answer_at_ = never;
};

/// The other three members certify a chain with these heights, and the fourth fetches it.
ready fetch_certified(const std::vector<std::uint64_t>& heights, view_number first_view = view_number(1)) {
  const toy_cluster cluster{{{1, 1, 1, 1}}};
  bare_member victim(cluster, 3);
  certificate top = beginning_of(victim.engine().members());
  victim.engine().take(node_id(1), news{{top, std::nullopt}, block_height(9)});
  (void)victim.flush({});
  std::vector<block_ref> blocks;
  for (const std::uint64_t height : heights) {
    const round at{blocks.empty() ? first_view : view_number(1), blocks.size()};
    blocks.push_back(make_block(test::toy_crypto({}), at, block_height(height), top, {}));
    top = {top.epoch, at, blocks.back()->id, {}};
    for (std::uint8_t seat = 0; seat < 3; ++seat) {
      const test::toy_crypto key(test::toy_crypto::key_of(seat));
      top.votes.push_back({seat, key.sign(notary(key, {}).vote_text(top.epoch, at, top.block))});
    }
  }
  victim.engine().take(node_id(1), answer{{chain{blocks, {{}, top}}}});
  return victim.flush({});
}

} // namespace

TEST_CASE("fetched blocks at impossible places are refused, although a quorum has certified them") {
  CHECK(fetch_certified({1, 2, 3}).committed.size() == 2);
  for (const ready& out : {fetch_certified({2, 3, 4}), fetch_certified({0, 1, 2}), fetch_certified({1, 3, 4}),
                           fetch_certified({1, 1, 2}), fetch_certified({1, 2, 3}, view_number())}) {
    CHECK(out.committed.empty());
    CHECK(out.refused.size() == 1);
  }
}

TEST_CASE("a leader's slow answers do not keep a member behind") {
  for (const millis delay : {millis(120), millis(240)}) {
    starved_member s(delay);
    block_height earlier;
    for (millis now{}; now <= millis(5000); now += millis(10)) {
      s.step(now);
      if (now == millis(3500)) earlier = s.leader().engine().committed();
    }
    CHECK(earlier > block_height(100));
    CHECK(s.victim().engine().committed() >= earlier);
  }
}

} // namespace quorumd::hotstuff::model
