#pragma once

#include <chrono>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// The names of a cluster's backups in a directory, such as `demo-20261222T170355Z.snap`. The date is in UTC, so the
/// names sort by time. Ignores other files in the directory.
class dated_backups {
 public:
  explicit dated_backups(std::string cluster)
      : cluster_(std::move(cluster)) {}

  [[nodiscard]] std::string name(std::chrono::sys_seconds at) const;
  /// The backups with an earlier date than that one, newest first.
  [[nodiscard]] std::vector<std::string> before(std::span<const std::string> names, const std::string& newest) const;

 private:
  [[nodiscard]] bool is_one(std::string_view name) const;

  std::string cluster_;
};

} // namespace quorumd::cli
