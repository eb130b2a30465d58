#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/health/board.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/control/currency_probe.hpp"
#include "daemon/node/control/group_router.hpp"
#include "daemon/node/control/leaders/leader_placement.hpp"
#include "daemon/node/control/members/member_admin.hpp"
#include "daemon/node/control/members/member_memory.hpp"
#include "daemon/node/control/members/member_requests.hpp"
#include "daemon/node/control/members/membership_guard.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/raft_ordering.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/readiness.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

namespace quorumd::node {

class group_set;

/// Does for the whole member what no single group can: it admits the other members, serves the operators, places
/// leaders, exchanges routes and limits, starts the further groups, and sums up their health. Its decisions are entries
/// of the first group's log, so it supervises that group, and belongs to its loop.
class control_plane final : public raft_supervisor {
 public:
  control_plane(const turn_context& turn, const raft_ordering_options& options, const raft_resources& outside,
                state_machine& machine, group& first, raft_ordering& its_raft, group_set& groups,
                peer_registry& streams);

  /// For the simulator.
  [[nodiscard]] member_admin& admin() { return admin_; }

 private:
  void end_input() override;
  void maintain() override;
  void end_output() override;
  [[nodiscard]] std::uint32_t idle_ticks() const override;
  [[nodiscard]] bool is_changing() const override { return admin_.asked(); }
  void end() override;
  void members_changed() override;
  void stream_changed(const peer_event& e) override;
  bool take(node_id from, const wire::status_query& m) override;
  bool take(node_id from, std::uint64_t query, const client::status_row& its) override;
  void take(node_id from, const wire::relay_request& m) override { requests_.take(from, m); }
  void take(node_id from, const wire::relay_reply& m) override { relay_.answered(from, m); }
  void describe(client::status_row& row) const override;
  void describe(client::members_reply& all) const override { admin_.describe(all); }
  admin_services administration() override { return {.members = &requests_, .keyspaces = &router_}; }

  void maintain_routes();

  void report_lag();
  void report_joining();
  void look_at_learners();
  /// By the applied roster; 0: it names no number.
  [[nodiscard]] std::size_t group_count() const { return state_.members().roster().groups.count; }

  const turn_context& turn_;
  const wire::local_identity& identity_;
  raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  group_board& board_;
  const applier& state_;
  const readiness& ready_;
  health::board& conditions_;
  raft_cluster& cluster_;
  const tenant_table& tenants_;
  log_driver& log_;
  group_set& groups_;
  peer_registry& streams_;
  route_table* const routes_; ///< may be null

  member_admin admin_;
  leader_placement placement_;
  membership_guard guard_;
  member_relay relay_;
  leader_gathering gathering_;
  member_requests requests_;
  group_router router_;
  member_memory memory_;
  currency_probe probe_;
  coro::time_point current_at_; ///< the last time at which the probe saw no lag
  log_index posted_members_;
  bool is_joining_ = false;    ///< as the board has it
  coro::time_point next_look_; ///< at the learners
};

} // namespace quorumd::node
