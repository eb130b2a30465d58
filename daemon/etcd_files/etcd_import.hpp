#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/snapshot.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::etcd_files {

/// Facts about a snapshot in etcd's format. `etcdctl snapshot status` of etcd 3.4 and 3.5 prints the first four.
struct etcd_summary {
  std::uint32_t hash = 0;
  std::uint64_t revision = 0; ///< the newest that changed a key
  std::uint64_t pairs = 0;    ///< in all buckets
  std::uint64_t bytes = 0;
  bool has_digest = false;             ///< a file from a data directory has none, so damaged values go unnoticed
  std::vector<std::string> locked_out; ///< users whose passwords etcd cannot compare
};

struct etcd_state {
  std::unique_ptr<kv::store> store;
  etcd_summary summary;
  storage::snapshot_info info; ///< has a cluster and a date only if quorumd wrote the file
  std::string members;         ///< likewise: the section of quorumd's snapshot
};

/// The source of a file that quorumd wrote. Empty for etcd's own files.
struct etcd_origin {
  cluster_id cluster;
  log_index index;
  std::uint64_t keyspace = 0;             ///< its id. Version 0.5.0 wrote none
  std::string members;                    ///< only `default` has them
  std::vector<std::uint64_t> directories; ///< other keyspaces have a hash of each member's incarnation
};
/// Reads little of the file.
[[nodiscard]] storage::result<etcd_origin> read_etcd_origin(storage::file& f);

/// The roles and users in etcd's snapshot, and last their status. Blocking.
[[nodiscard]] storage::result<std::vector<kv::account_item>> read_etcd_accounts(storage::file& f);

/// Checks etcd's snapshot or database file, and builds a store from it. Besides the store, it holds the key and place
/// of each version. Blocking.
[[nodiscard]] storage::result<etcd_state> read_etcd_snapshot(storage::file& f, kv::restoration how,
                                                             const storage::snapshot_progress& progress = {});

} // namespace quorumd::etcd_files
