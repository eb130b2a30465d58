#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/entropy.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/transport.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node {

/// Called during a recovery, with the bytes that are done and their total. Calls may come from different threads,
/// but never at the same time.
struct recovery_progress {
  storage::recovery_progress snapshot;
  storage::recovery_progress log;
};

/// Gets from the other members what a recovery cannot do without; `why` says what is damaged.
class peer_repair {
 public:
  virtual ~peer_repair() = default;
  /// Publishes a snapshot that reaches the index.
  [[nodiscard]] virtual storage::result<void> repair_snapshot(const snapshot_place& place, log_index at_least,
                                                              const wire::transport_options& others,
                                                              const std::string& why) = 0;
  /// Restores the entries on the disk. `not_found` if no member has one of them.
  [[nodiscard]] virtual storage::result<void> repair_entries(std::span<const storage::lost_entry> lost,
                                                             const wire::transport_options& others,
                                                             const std::string& why) = 0;
};

struct recovery_options {
  std::string data_dir;
  std::string admin_socket{}; ///< relative to data_dir
  /// For a node that joins a cluster: the members as the leader named them. Used when the directory is created.
  std::optional<introduction> joined;
  wire::transport_options
      transport; ///< reaches the other members; `self` is this node, and its members those configured
  storage::wal_options wal;
  group_id group;
  kv::options store;
  std::size_t slice_bytes = 0;  ///< read from a snapshot at a time
  std::size_t threads = 1;      ///< for a snapshot. With more than one, the log is read meanwhile
  std::uint32_t promise_us = 0; ///< how long this node will promise not to vote: see storage::data_directory::promise
};

/// The disk's content for a group other than the first. Its first members are missing: the first group knows them.
struct recovered_replica {
  applier::state state; ///< without a store, if there is no snapshot
  raft::initial_state core;
  std::string corrupt; ///< see storage::read_corruption_marker()
};

/// The content of a data directory, ready to run.
struct recovered_node {
  std::unique_ptr<storage::data_directory> directory;
  std::unique_ptr<storage::wal> wal;
  applier::state state;
  raft::initial_state core;
  std::map<group_id, recovered_replica> further;
  roster first;                  ///< the members when this directory became theirs
  wire::local_identity self;     ///< with the directory's cluster and incarnation, and the newest members
  std::uint32_t promised_us = 0; ///< this node may have promised so much before; 0: nothing
  std::string members_differ;    ///< how the newest members differ from those configured, in words; empty: they do not
};

/// Recovers a node's data directory, or creates it. Blocking, before anything of the node runs.
///
/// If only payloads of the log or a snapshot are damaged, and there are other members, `repair` is asked to restore the
/// entries, or to bring a snapshot that covers them. A lost end of the log is left to Raft, if there are other members.
class node_recovery {
 public:
  struct seams {
    storage::file_system& files;
    coro::entropy& entropy;
    node::observer& observer;
  };
  node_recovery(recovery_options o, const seams& s)
      : options_(std::move(o))
      , seams_(s) {}

  /// Once. `repair` may be null. An error says what is wrong with which file, and what to do.
  [[nodiscard]] storage::result<recovered_node> run(const recovery_progress& progress, peer_repair* repair);

 private:
  using start = storage::result<raft::initial_state>;
  [[nodiscard]] const wire::local_identity& configured() const { return options_.transport.self; }
  [[nodiscard]] storage::result<void> open_directory();
  [[nodiscard]] storage::identity expected_identity() const;
  [[nodiscard]] storage::result<void> settle_members(raft::initial_state& recovered);
  [[nodiscard]] storage::result<void> check_beginning() const;
  [[nodiscard]] start recover_data(const recovery_progress& progress, peer_repair* repair);
  void remove_transfers() const;
  void note_missing_snapshots(const storage::recovery_progress& progress);
  [[nodiscard]] start recover_with_snapshot(storage::error why, const recovery_progress& progress, peer_repair* repair);
  [[nodiscard]] storage::result<std::optional<storage::group_snapshot>>
  recover_snapshot(group_id group, applier::state& into, const storage::recovery_progress& progress);
  [[nodiscard]] storage::result<std::vector<storage::group_snapshot>>
  recover_snapshots(const storage::recovery_progress& progress);
  [[nodiscard]] raft::initial_state take_log(std::unique_ptr<storage::wal> log,
                                             std::span<const storage::group_snapshot> snapshots);
  [[nodiscard]] storage::result<void> settle_further();
  [[nodiscard]] std::optional<wire::transport_options>
  reaching_others(const storage::recovery_progress& progress) const;
  [[nodiscard]] storage::result<void> accept_loss(const storage::lost_end& lost,
                                                  const storage::recovery_progress& progress) const;
  [[nodiscard]] storage::result<void> read_divergence(group_id group, raft::initial_state& into) const;
  [[nodiscard]] storage::entry_repair repair_with(peer_repair* repair, const storage::recovery_progress& progress);

  const recovery_options options_;
  const seams seams_;
  recovered_node out_;
  std::vector<storage::error> damaged_snapshots_; ///< that the recovery skipped
  std::vector<roster> damaged_rosters_;           ///< from those of the first group whose beginning is readable
  /// For each group: the index of the newest of them, of an entry that no member has, or of the log's start if no
  /// snapshot covers that.
  std::map<group_id, log_index> damaged_;
  std::map<group_id, log_index> covered_; ///< the index of each group's whole snapshot
};

} // namespace quorumd::node
