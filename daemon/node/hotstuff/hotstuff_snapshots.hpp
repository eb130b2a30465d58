#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"
#include "daemon/node/hotstuff/core_driver.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "daemon/node/hotstuff/own_batches.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/snapshot_pull.hpp"
#include "daemon/node/hotstuff/snapshot_scrub.hpp"
#include "daemon/node/hotstuff/state_repair.hpp"
#include "daemon/node/hotstuff/state_saver.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"

#include <optional>
#include <string>

namespace quorumd::node {

/// A HotStuff member's snapshots: it takes the common ones, reports them, installs one that the others vouch for, and
/// takes backups for clients. The same reports show whether its state is corrupt. Belongs to the group's loop.
class hotstuff_snapshots final : private snapshot_owner, private snapshot_producer {
 public:
  hotstuff_snapshots(const turn_context& turn, const hotstuff_options& options, const hotstuff_resources& outside,
                     state_machine& machine, replica_health& health, chain_log& log, peer_lanes& lanes,
                     block_runner& runner, own_batches& batches, core_driver& driver, state_repair& repair,
                     std::optional<kept_snapshot> newest);

  /// Begins the snapshot that the runner waits for. False if there is none, or the last one is still under way.
  [[nodiscard]] bool begin_due();
  void log_persisted() { common_.log_persisted(); }
  void stream_began(node_id id);
  void stream_lost(node_id id) { board_.forget(id); }
  void take(node_id from, side_message m);
  void maintain();
  /// Answers every client: the node stops.
  void end() { copies_.end(); }

  [[nodiscard]] snapshot_copies& copies() { return copies_; }
  [[nodiscard]] const state_repair& repair() const { return repair_; }
  [[nodiscard]] bool is_pulling() const { return pull_.busy(); }
  [[nodiscard]] const std::optional<kept_snapshot>& newest() const { return newest_; }

 private:
  [[nodiscard]] hotstuff::bytes report() const;
  [[nodiscard]] member_progress progress() const;
  void taken(const kept_snapshot& s) override;
  void install(loaded_snapshot loaded, const kept_snapshot& s) override;
  void complete(applier::state whole) override;
  void replace_state(applier::state with);
  void replaced(const kept_snapshot& s) override;
  [[nodiscard]] std::string take_backup() override;
  [[nodiscard]] bool is_urgent() const override;
  void judge();
  void pull_if_needed();
  [[nodiscard]] coro::task<void> keep_charter();

  const turn_context& turn_;
  const hotstuff::crypto& keys_;
  storage::wal& wal_;
  const snapshot_folder folder_;
  const snapshot_folder backup_folder_;
  state_machine& machine_;
  const applier& state_;
  replica_health& health_;
  chain_log& log_;
  peer_lanes& lanes_;
  block_runner& runner_;
  own_batches& batches_;
  core_driver& driver_;
  state_repair& repair_;
  std::optional<kept_snapshot> newest_;
  snapshot_pace pace_;
  state_saver common_;
  state_saver backups_;
  snapshot_copies copies_;
  report_board board_;
  bool has_news_ = false; ///< a report has come since the last look at the board
  snapshot_pull pull_;
  snapshot_lender lender_;
  snapshot_scrub scrub_;
  hotstuff::bytes reported_;
  coro::time_point reported_at_;
};

} // namespace quorumd::node
