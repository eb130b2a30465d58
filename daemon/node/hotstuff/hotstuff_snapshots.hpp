#pragma once

#include "daemon/node/hotstuff/core_driver.hpp"
#include "daemon/node/hotstuff/snapshot_pull.hpp"
#include "daemon/node/hotstuff/snapshot_scrub.hpp"
#include "daemon/node/hotstuff/state_repair.hpp"
#include "daemon/node/hotstuff/state_saver.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"

#include <optional>
#include <string>

namespace quorumd::node {

/// A HotStuff member's snapshots: it takes the common ones, reports them, installs one that the others vouch for, and
/// takes backups for clients. The same reports show whether its state is corrupt. Belongs to the group's loop.
class hotstuff_snapshots final : private snapshot_owner, private snapshot_producer {
 public:
  hotstuff_snapshots(const hotstuff_context& c, core_driver& driver, state_repair& repair,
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

  const hotstuff_context& context_;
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
