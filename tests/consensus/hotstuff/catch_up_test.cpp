#include "tests/model/hotstuff/bare_member.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <deque>
#include <utility>
#include <variant>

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

} // namespace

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
