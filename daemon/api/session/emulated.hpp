#pragma once

#include <cstdint>
#include <string>

namespace quorumd::api {

/// The version of etcd that a node answers as, and its differences.
struct emulated_etcd {
  std::string version = "3.5.33"; ///< 3.MINOR.PATCH, from 3.4 on

  /// 3.MINOR
  [[nodiscard]] std::string release() const { return version.substr(0, version.rfind('.')); }
  /// The version of the cluster's protocol.
  [[nodiscard]] std::string cluster_version() const { return release() + ".0"; }
  /// /health gives no reason, and Alarm's answer has no header.
  [[nodiscard]] bool before_3_5() const { return version.starts_with("3.4."); }
  /// Status and /version name no version of the storage, and Status no quota.
  [[nodiscard]] bool before_3_6() const { return before_3_5() || version.starts_with("3.5."); }
  /// etcd's database is never empty, and its tools divide by its size.
  [[nodiscard]] static std::uint64_t db_size(std::uint64_t store_bytes) { return store_bytes == 0 ? 1 : store_bytes; }
};

} // namespace quorumd::api
