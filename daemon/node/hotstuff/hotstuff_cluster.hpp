#pragma once

#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/group/status_collector.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/health_board.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "daemon/node/hotstuff/hotstuff_snapshots.hpp"
#include "daemon/node/hotstuff/own_batches.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/pledge_board.hpp"
#include "daemon/node/hotstuff/progress_gauge.hpp"
#include "daemon/node/hotstuff/receipt_collector.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "wire/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node {

/// A HotStuff cluster as this member's clients and operators see it. Clients are never sent to another member, because
/// another organisation runs it. Belongs to the group's loop.
class hotstuff_cluster final : public cluster_view, private charter_service, private status_source {
 public:
  hotstuff_cluster(const turn_context& turn, const hotstuff_options& options, const hotstuff_resources& outside,
                   state_machine& machine, replica_health& health, peer_lanes& lanes, block_runner& runner,
                   own_batches& batches, const core_driver& driver, own_writes& writes, receipt_collector& receipts,
                   const pledge_board& pledges, hotstuff_snapshots& snapshots);

  /// Announces a new view, epoch or charter, and admits the charter's members.
  void follow();
  void maintain();
  [[nodiscard]] bool asked() const { return status_.asked(); }
  void end() { status_.end(); }
  void take(node_id from, const wire::status_query& m) const { status_.asked_by(from, m); }
  void take(node_id from, const wire::status_answer& m);
  /// Whether an empty batch should show that the members still vote and commit.
  [[nodiscard]] bool wants_probe() const;

 private:
  [[nodiscard]] term current_term() const override { return term(epoch_.value()); }
  [[nodiscard]] bool leads() const override { return leader() == identity_.id; }
  [[nodiscard]] std::string_view leader_address() const override { return {}; }
  [[nodiscard]] client::status_row own_status() const override;
  void collect_status(status_receiver done) override;
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override { return accused_; }
  [[nodiscard]] calendar_bounds calendar(std::uint64_t own_ms) const override {
    return status_.calendar(own_ms, turn_.loop.now());
  }
  [[nodiscard]] client::links_reply links() const override;
  [[nodiscard]] bool has_space() const override { return health_.has_space(); }
  [[nodiscard]] bool reads_await_commit() const override;
  [[nodiscard]] client::members_reply members() const override;
  [[nodiscard]] client::members_reply applied_members() const override { return members(); }
  admin_services administration() override { return {.charter = this}; }
  void ask_charter(const client::charter_request& r, const credentials_ref& by, coro::time_point deadline,
                   charter_receiver done) override;
  void ask_receipt(const client::receipt_request& r, const reply_to& asker, coro::time_point deadline,
                   receipt_receiver done) override {
    receipts_.ask(r, asker, deadline, std::move(done));
  }
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, kv::keyspace_id,
                     snapshot_receiver done) override {
    snapshots_.copies().ask(r, std::move(done), f);
  }

  /// 0 while this member reaches no quorum.
  [[nodiscard]] node_id leader() const;
  [[nodiscard]] const ledger::charter& in_force() const;
  [[nodiscard]] client::status_row own_row() const override;
  [[nodiscard]] const roster& listed() const override { return roster_; }
  [[nodiscard]] client::hotstuff_report report() const;
  [[nodiscard]] std::string waits() const;
  [[nodiscard]] client::charter_reply charter_now() const;
  [[nodiscard]] std::optional<ledger::objection> objection_to_approval(std::span<const std::byte> encoded) const;
  [[nodiscard]] bool is_time_ahead() const;
  /// The hash of the charter that the member approves; empty if there is none.
  [[nodiscard]] std::string approval_of(node_id id) const;
  [[nodiscard]] bool is_named_in(const ledger::charter& c) const;
  void measure();
  void add_stalled_vote(client::status_row& row) const;
  void follow_charter();
  void admit(const std::vector<wire::member>& also);

  const turn_context& turn_;
  const charter_options& settings_;
  const wire::local_identity& identity_;
  storage::wal& wal_;
  peer_registry& streams_;
  const process_reports& reports_;
  state_machine& machine_;
  const applier& state_;
  memory_budget& memory_;
  replica_health& health_;
  peer_lanes& lanes_;
  block_runner& runner_;
  own_batches& batches_;
  const core_driver& driver_;
  own_writes& writes_;
  receipt_collector& receipts_;
  const pledge_board& pledges_;
  hotstuff_snapshots& snapshots_;
  roster roster_;
  status_collector status_;
  progress_gauge progress_;
  health_board board_;
  std::map<node_id, std::string> accused_;
  // As they were announced last:
  std::uint64_t serial_ = 0;
  hotstuff::epoch_number epoch_;
  hotstuff::view_number view_;
  bool has_quorum_ = false;
  std::vector<wire::member> admitted_;
  std::optional<coro::time_point> farewell_; ///< until then, former members may learn of their removal
};

} // namespace quorumd::node
