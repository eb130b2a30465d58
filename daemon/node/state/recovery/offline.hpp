#pragma once

#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/entropy.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

/// Operations on data directories and snapshots while no node runs, for a cluster that has lost its majority or all
/// members. Everything here blocks, and the errors say what to do.
namespace quorumd::node {

/// The end of a further group's log.
struct log_end {
  group_id group;
  log_index last;
  quorumd::term last_term;
};

/// The content of a data directory. The survivor with the highest last term has the most data; if the
/// terms are equal, the one with the highest last index (paper §5.4.1).
struct directory_contents {
  storage::identity identity;
  quorumd::node::roster
      roster; ///< the newest in the log, committed or not; index 0: only the configuration file lists them
  log_index last;
  quorumd::term last_term;
  log_index commit; ///< the entries up to here are known to be committed
  std::vector<log_end> further{};
  bool lacks_entries = false; ///< the log has lost its end, with entries that may have been acknowledged
};
/// Reads a data directory without changing it. Fails if a node could not start from it, or if it is in use.
[[nodiscard]] storage::result<directory_contents> examine(storage::file_system& files, coro::entropy& entropy,
                                                          const std::string& data_dir);

/// Makes the directory's member the only one of a new cluster. The cluster gets another number, so the former members
/// cannot take part when they come back; they join again with empty directories. All entries of the log become
/// committed, because some of them may have been acknowledged. If this is interrupted, call it again.
///
/// Other members reach it at `address`; empty: at the address in the log, which has none if the members never changed.
/// `foreign`: the member was removed or replaced.
[[nodiscard]] storage::result<directory_contents> force_new_cluster(storage::file_system& files, coro::entropy& entropy,
                                                                    const std::string& data_dir,
                                                                    const std::string& address);

/// Sums over the keyspaces besides `default`.
struct saved_keyspaces {
  std::uint64_t count = 0;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  std::uint64_t hash = 0;
  std::uint64_t ends = 0; ///< a hash of the last entries of the further groups
  std::uint64_t memory_bytes = 0;
};

/// The content of a backup. The figures are those of `default`.
struct snapshot_contents {
  storage::snapshot_info info;
  std::uint64_t file_bytes = 0;
  revision current;
  revision compacted;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0; ///< size of the current keys and values
  std::uint64_t history_bytes = 0;
  std::uint64_t hash = 0; ///< hash of everything that can be read, as `quorumd status --verify` compares it
  quorumd::node::roster roster;
  std::optional<etcd_files::etcd_summary> etcd{}; ///< if the file has etcd's format
  saved_keyspaces keyspaces{};
  std::uint64_t leases = 0;
  std::uint64_t returned_leases = 0; ///< after a restore to an earlier revision: those that had ended since
};
/// Reads the whole file, quorumd's or etcd's, and compares every checksum and hash. It keeps no values in memory.
[[nodiscard]] storage::result<snapshot_contents> examine_snapshot(storage::file_system& files, const std::string& path,
                                                                  const storage::snapshot_progress& progress);

/// Whether a snapshot in quorumd's format is of a cluster that has had keyspaces. Reads little of it.
[[nodiscard]] bool knows_keyspaces(storage::file_system& files, const std::string& path);
/// Refuses a snapshot in quorumd's format whose keyspace `default` is a standby. Reads little of it.
[[nodiscard]] storage::result<void> check_not_standby(storage::file_system& files, const std::string& path);
/// Whether a backup in quorumd's format has every group of its cluster. Reads little of it.
[[nodiscard]] storage::result<void> check_all_groups(storage::file_system& files, const std::string& path);

/// The store in a snapshot of either format, without its sessions.
[[nodiscard]] storage::result<std::unique_ptr<kv::store>>
read_backup(storage::file_system& files, const std::string& path, const storage::snapshot_progress& progress);

/// Builds the groups in a snapshot of either format, one at a time. It may lack some groups of its cluster.
[[nodiscard]] storage::result<void> each_group(storage::file_system& files, const std::string& path,
                                               const kv::restoration& how,
                                               const std::function<void(applier::state&)>& visit);
/// Compacts the store at its current revision, as the entry with that index.
void drop_history(kv::store& s, log_index index);

/// An empty file in a restored data directory. The backup's cluster used TLS, and the member's configuration had none.
inline constexpr const char* tls_expected_file = "tls-expected";

/// The cluster that a restore creates.
struct restore_plan {
  std::string data_dir;      ///< missing or empty
  wire::local_identity self; ///< with the members of the new cluster; its cluster number is not used
  kv::restoration state;
  bool compact = false;           ///< drop the history, and tell watchers of earlier revisions so
  bool may_lose_tls = false;      ///< create tls_expected_file if the backup's writer used TLS
  std::uint64_t memory_bytes = 0; ///< the member's limit; 0: none
};
/// Creates a data directory from a snapshot. Each member of the new cluster does this with the same file and the same
/// plan. The cluster's number is computed from both, so the members recognize each other, and refuse those of the old
/// cluster. An interrupted restore leaves a directory that no node accepts.
[[nodiscard]] storage::result<snapshot_contents> restore_snapshot(storage::file_system& files, coro::entropy& entropy,
                                                                  const std::string& path, const restore_plan& plan,
                                                                  const storage::snapshot_progress& progress);

} // namespace quorumd::node
