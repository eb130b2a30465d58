#pragma once

#include <string>

namespace quorumd::api {

/// The version of etcd that a node answers as, and its differences.
struct emulated_etcd {
  std::string version = "3.5.33"; ///< 3.MINOR.PATCH, from 3.4 on

  /// The version of the cluster's protocol.
  [[nodiscard]] std::string cluster_version() const { return version.substr(0, version.rfind('.')) + ".0"; }
  /// /health gives no reason, and Alarm's answer has no header.
  [[nodiscard]] bool before_3_5() const { return version.starts_with("3.4."); }
};

} // namespace quorumd::api
