#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/control/currency_probe.hpp"
#include "daemon/node/control/leaders/leader_placement.hpp"
#include "daemon/node/control/leaders/witness_rule.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/raft_ordering.hpp"
#include "daemon/node/state/readiness.hpp"

#include <cstdint>

namespace quorumd::node {

/// Acts for the control plane in a further group. It passes changes of the members on, reports whether this replica
/// keeps up, and keeps the group on the first group's side of a partition. Belongs to that group's loop.
class group_agent final : public raft_supervisor {
 public:
  group_agent(const turn_context& turn, const raft_resources& outside, state_machine& machine, keyspace_host& its_group,
              raft_ordering& its_raft)
      : turn_(turn)
      , core_(its_raft.core())
      , peers_(its_raft.peers())
      , wal_(outside.wal)
      , board_(outside.board)
      , ready_(machine.ready())
      , raft_(its_raft)
      , probe_(its_group)
      , placement_(turn, its_raft.core(), its_raft.peers(), outside.transport, outside.wal, outside.board,
                   its_raft.members(), its_raft.log()) {}

 private:
  void end_input() override;
  void maintain() override;
  void end_output() override { placement_.end_output(); }
  using raft_supervisor::take;
  bool take(node_id from, const wire::status_query& m) override { return placement_.asked_by(from, m); }
  bool take(node_id from, std::uint64_t query, const client::status_row& its) override {
    return placement_.answered(query, from, its);
  }
  /// Nothing wakes this group when the first one gets another leader.
  [[nodiscard]] std::uint32_t idle_ticks() const override { return awaits_first_leader_ ? 1 : UINT32_MAX; }

  const turn_context& turn_;
  raft::core& core_;
  const peer_map& peers_;
  storage::wal& wal_;
  group_board& board_;
  const readiness& ready_;
  raft_ordering& raft_;
  currency_probe probe_;
  leader_placement placement_;
  witness_rule witness_rule_;
  std::uint64_t write_ticks_ = 0; ///< see witness_rule::view; reading it takes a lock, so not every turn does
  bool awaits_first_leader_ = false;
};

} // namespace quorumd::node
