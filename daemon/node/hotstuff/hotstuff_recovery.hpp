#pragma once

#include "consensus/hotstuff/core.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"
#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"

#include <memory>
#include <optional>
#include <string>

namespace quorumd::node {

/// How far a member had come before it lost its snapshot, or a block of its log.
struct lost_state {
  hotstuff::block_height height;
  hotstuff::epoch_number epoch; ///< the journal has only this epoch's promises, so the member signs in no earlier one
  ledger::charter charter;      ///< the newest that it knows
  bool has_damaged_log = false;
};

/// The part of a recovered member that its ordering needs.
struct hotstuff_start {
  std::optional<ledger_state> ledger; ///< nothing: the member waits for a snapshot
  std::optional<kept_snapshot> snapshot;
  log_positions log;
  hotstuff::journaled journal;
  std::optional<lost_state> lost;
};

struct recovered_member {
  std::unique_ptr<storage::data_directory> directory;
  std::unique_ptr<storage::wal> wal;
  wire::local_identity self;
  applier::state state; ///< with every block of the log, unless data is lost
  hotstuff_start start;
};

/// Recovers the data directory of a HotStuff member, or creates it beside its key. Only the journal must be whole,
/// because a state_repair brings back the rest. Blocking, before anything of the node runs.
class hotstuff_recovery {
 public:
  hotstuff_recovery(const recovery_options& o, const charter_options& c, const node_recovery::seams& s)
      : options_(o)
      , charter_(c)
      , seams_(s) {}

  /// Once. An error says what is wrong with which file, and what to do.
  [[nodiscard]] storage::result<recovered_member> run(const recovery_progress& progress);

 private:
  [[nodiscard]] storage::result<void> open_directory();
  [[nodiscard]] storage::result<void> check_charter(const storage::identity& expected) const;
  [[nodiscard]] storage::result<void> load_snapshot(const storage::recovery_progress& progress);
  [[nodiscard]] storage::result<void> begin_cluster(const storage::recovery_progress& progress);
  [[nodiscard]] storage::result<void> open_log(const storage::recovery_progress& progress);
  [[nodiscard]] storage::result<void> check_log();
  void choose_charter();
  [[nodiscard]] storage::result<void> replay(const storage::recovery_progress& progress);
  [[nodiscard]] storage::result<void> read_journal();
  [[nodiscard]] storage::result<void> read_group(group_id group, log_index after, const auto& take) const;
  [[nodiscard]] storage::error malformed(const entry& e) const;
  [[nodiscard]] snapshot_place place() const;

  const recovery_options& options_;
  const charter_options& charter_;
  const node_recovery::seams seams_;
  recovered_member out_;
};

[[nodiscard]] inline std::string backup_directory(const std::string& data_dir) {
  return storage::join(data_dir, "backups");
}

} // namespace quorumd::node
