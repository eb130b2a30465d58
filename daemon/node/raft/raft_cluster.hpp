#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/process_reports.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/group/status_collector.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/commit_history.hpp"
#include "daemon/node/raft/consistency.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"
#include "daemon/node/raft/members/lagging_members.hpp"
#include "daemon/node/raft/members/member_tracker.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/raft_supervisor.hpp"
#include "daemon/node/raft/snapshots/snapshot_service.hpp"
#include "daemon/node/raft/timing/timing_service.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_sender.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// The members of a Raft group: who they are, and their status. Belongs to the group's loop.
class raft_cluster final : public cluster_view, public status_source {
 public:
  /// `logged`: see member_tracker.
  raft_cluster(const turn_context& turn, const raft_ordering_options& options, const raft_resources& outside,
               raft::core& core, const raft::soft_state& soft, peer_map& peers, state_machine& machine,
               replica_health& health, timing_service& timing, snapshot_service& snapshots,
               const std::vector<entry>& logged);
  /// Call it once, before the first turn.
  void set_supervisor(raft_supervisor& s) {
    supervisor_ = &s;
    follow_members();
  }
  [[nodiscard]] raft_supervisor& supervisor() const { return *supervisor_; }

  /// Other members may be in force, or applied.
  void follow_members();
  /// Compares the clocks, unless it has done so. A candidate gets the answers before the votes, and so before its first
  /// time stamp.
  void learn_time();
  /// A member has connected. No earlier question about its clock will get an answer.
  void stream_began() {
    has_new_stream_ = true;
    lagging_.stream_began();
  }
  /// Periodic work: answers requests, compares the states, and records data directories.
  void maintain();
  /// Tells the other groups of this node how this one stands.
  void post_standing(bool is_ready);
  /// As it was posted last.
  [[nodiscard]] const group_standing& standing() const { return standing_; }
  /// Whether a request about the cluster waits for its answer.
  [[nodiscard]] bool asked() const { return status_.asked() || supervisor_->is_changing(); }
  /// Answers every such request: the node stops.
  void end();

  void take(node_id from, const wire::status_query& m);
  void take(node_id from, const wire::status_answer& m);

  [[nodiscard]] incarnation_recorder& incarnations() { return incarnations_; }
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_replicas() const { return consistency_.corrupt(); }
  [[nodiscard]] member_tracker& tracker() { return tracker_; }
  [[nodiscard]] lagging_members& lagging() { return lagging_; }
  [[nodiscard]] const lagging_members& lagging() const { return lagging_; }
  [[nodiscard]] status_collector& status() { return status_; }
  [[nodiscard]] const member_tracker& tracker() const { return tracker_; }
  [[nodiscard]] const std::vector<node_id>& witnesses() const { return tracker_.witnesses(); }

  // status_source
  [[nodiscard]] const roster& listed() const override { return tracker_.newest(); }
  [[nodiscard]] client::status_row own_row() const override { return own_status(); }

 private:
  [[nodiscard]] bool are_clocks_due(coro::time_point now) const;
  // cluster_view
  [[nodiscard]] term current_term() const override { return core_.hard().term; }
  [[nodiscard]] bool leads() const override { return soft_.leads(); }
  [[nodiscard]] std::string_view leader_address() const override;
  [[nodiscard]] client::status_row own_status() const override;
  void collect_status(status_receiver done) override;
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override {
    return consistency_.corrupt_in_any_group();
  }
  [[nodiscard]] calendar_bounds calendar(std::uint64_t own_ms) const override {
    return status_.calendar(own_ms, turn_.loop.now());
  }
  [[nodiscard]] client::links_reply links() const override { return reports_.links(); }
  [[nodiscard]] bool has_space() const override { return health_.has_space(); }
  [[nodiscard]] client::members_reply members() const override;
  [[nodiscard]] client::members_reply applied_members() const override {
    return tracker_.listed(state_.members().roster());
  }
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, kv::keyspace_id of,
                     snapshot_receiver done) override {
    if (of) return snapshots_.backups().ask(r, of, std::move(done));
    snapshots_.copies().ask(r, std::move(done), f);
  }
  void ship_log(const client::log_request& r, const log_receiver& done) override { snapshots_.shipper().ask(r, done); }
  admin_services administration() override { return supervisor_->administration(); }

  [[nodiscard]] bool has_sole_copy() const;

  const turn_context& turn_;
  raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  wire::peer_sender& transport_;
  group_board& board_;
  const process_reports& reports_;
  const apply_queues& stores_;
  const applier& state_;
  replica_health& health_;
  timing_service& timing_;
  snapshot_service& snapshots_;
  raft_supervisor* supervisor_ = nullptr;
  incarnation_recorder incarnations_;
  member_tracker tracker_;
  lagging_members lagging_;
  status_collector status_;
  consistency consistency_;
  group_standing standing_;
  commit_history commits_;
  bool has_new_stream_ = false;
};

} // namespace quorumd::node
