#include "daemon/node/control/group_agent.hpp"

#include "daemon/node/control/members/group_members.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::node {

void group_agent::end_input() {
  context_.core.align_heartbeats(context_.clock.align());
  const node_id leader = context_.core.soft().leader;
  const std::vector<node_id>& witnesses = raft_.members().witnesses();
  bool ignores = false;
  if (!witnesses.empty() && !context_.options.raft.witness) {
    const auto is_up = [this](node_id id) {
      const auto p = context_.peers.find(id);
      return p != context_.peers.end() && p->second.up;
    };
    const witness_rule::view v{.self = context_.options.raft.self,
                               .leader = leader,
                               .first_leader = context_.outside.board.first_leader(),
                               .reaches_witness = std::ranges::any_of(witnesses, is_up),
                               .has_sole_copy = raft_.members().standing().sole_copy,
                               .write_ticks = write_ticks_};
    ignores = witness_rule_.ignores_witnesses(v, context_.clock.ticks(), raft_.election_ticks());
  }
  context_.core.ignore_witnesses(ignores);
  awaits_first_leader_ = ignores && !leader;
}

void group_agent::maintain() {
  // The WAL also times the writes of other groups, while this one is idle or has no leader.
  write_ticks_ = static_cast<std::uint64_t>(context_.outside.wal.stats().backlog / context_.clock.tick());
  if (member_tracker& members = raft_.members().tracker(); context_.core.soft().serving && !members.is_changing())
    if (const auto next = following(*context_.outside.board.members(), members.in_force())) members.propose(*next);
  raft_.members().post_standing(context_.machine.ready().holds() && probe_.look(context_.loop.now()));
  placement_.maintain();
}

} // namespace quorumd::node
