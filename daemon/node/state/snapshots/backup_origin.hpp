#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/node/common/members/membership.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node {

/// Identifies the store that a backup was taken from.
struct backup_origin {
  enum class scope : std::uint8_t { cluster, default_keyspace, other_keyspace };
  scope holds = scope::cluster;
  cluster_id cluster{};
  std::uint64_t keyspace = 0; ///< the id of another keyspace; 0: unknown
  /// See directory_hashes(). Clusters with equal names of cluster and members have one id, and differ only in these.
  std::vector<std::uint64_t> directories{};
  log_index index{};

  /// Whether this is a backup of the same store, and at least as new. A fact that one of them lacks is not compared.
  [[nodiscard]] bool supersedes(const backup_origin& older) const;
};

/// A hash of the data directory's incarnation, for each of these members that has one.
[[nodiscard]] std::vector<std::uint64_t> directory_hashes(const membership& m, std::span<const node_id> members);

/// Reads little of the file, in either format. `members` are today's. Blocking.
[[nodiscard]] storage::result<backup_origin> read_origin(storage::file_system& files, const std::string& path,
                                                         std::span<const node_id> members);

} // namespace quorumd::node
