#include "daemon/node/control/group_agent.hpp"

#include "daemon/node/control/members/group_members.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::node {

void group_agent::end_input() {
  core_.align_heartbeats(turn_.clock.align());
  const node_id leader = core_.soft().leader;
  const std::vector<node_id>& witnesses = raft_.members().witnesses();
  bool ignores = false;
  if (!witnesses.empty() && !core_.settings().witness) {
    const auto is_up = [this](node_id id) {
      const auto p = peers_.find(id);
      return p != peers_.end() && p->second.up;
    };
    const witness_rule::view v{.self = core_.self(),
                               .leader = leader,
                               .first_leader = board_.first_leader(),
                               .reaches_witness = std::ranges::any_of(witnesses, is_up),
                               .has_sole_copy = raft_.members().standing().sole_copy,
                               .write_ticks = write_ticks_};
    ignores = witness_rule_.ignores_witnesses(v, turn_.clock.ticks(), raft_.election_ticks());
  }
  core_.ignore_witnesses(ignores);
  awaits_first_leader_ = ignores && !leader;
}

void group_agent::maintain() {
  // The WAL also times the writes of other groups, while this one is idle or has no leader.
  write_ticks_ = static_cast<std::uint64_t>(wal_.stats().backlog / turn_.clock.tick());
  if (member_tracker& members = raft_.members().tracker(); core_.soft().serving && !members.is_changing())
    if (const auto next = following(*board_.members(), members.in_force())) members.propose(*next);
  raft_.members().post_standing(ready_.holds() && probe_.look(turn_.loop.now()));
  placement_.maintain();
}

} // namespace quorumd::node
