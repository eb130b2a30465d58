#pragma once

#include "consensus/storage/new_file.hpp"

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

/// A directory that keeps the newest backups of each store. Clusters and keyspaces may share it, and their names may be
/// equal. So a file's content decides whose backup it is. Locks the directory while it exists, if the file system can.
class backup_folder {
 public:
  /// The names of the store's files begin with `series`.
  backup_folder(storage::file_system& files, std::string path, std::string series);
  backup_folder(const backup_folder&) = delete;
  backup_folder& operator=(const backup_folder&) = delete;
  ~backup_folder();

  /// Returns the file's name. Replaces no file.
  [[nodiscard]] storage::result<std::string> add(storage::new_file& backup);

  struct pruned {
    std::vector<std::string> removed; ///< oldest first
    std::vector<std::string> foreign; ///< files of the same series that are unreadable or not superseded
  };
  /// Leaves `keep` backups of the same store, with the one that is called `newest`. `members` are its cluster's.
  [[nodiscard]] storage::result<pruned> prune(const std::string& newest, std::size_t keep,
                                              std::span<const node_id> members);

 private:
  storage::file_system& files_;
  const std::string path_;
  const dated_backups names_;
  const int lock_;
};

} // namespace quorumd::cli
