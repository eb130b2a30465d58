#pragma once

#include "daemon/node/control/currency_probe.hpp"
#include "daemon/node/control/leaders/leader_placement.hpp"
#include "daemon/node/control/leaders/witness_rule.hpp"
#include "daemon/node/raft/raft_ordering.hpp"

#include <cstdint>

namespace quorumd::node {

/// Acts for the control plane in a further group. It passes changes of the members on, reports whether this replica
/// keeps up, and keeps the group on the first group's side of a partition. Belongs to that group's loop.
class group_agent final : public raft_supervisor {
 public:
  group_agent(keyspace_host& its_group, raft_ordering& its_raft)
      : raft_(its_raft)
      , context_(its_raft.context())
      , probe_(its_group)
      , placement_(its_raft) {}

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

  raft_ordering& raft_;
  const raft_context& context_;
  currency_probe probe_;
  leader_placement placement_;
  witness_rule witness_rule_;
  std::uint64_t write_ticks_ = 0; ///< see witness_rule::view; reading it takes a lock, so not every turn does
  bool awaits_first_leader_ = false;
};

} // namespace quorumd::node
