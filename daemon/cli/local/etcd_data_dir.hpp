#pragma once

#include "config/config.hpp"
#include "consensus/storage/posix_files.hpp"

#include <string>
#include <utility>

namespace quorumd::cli {

/// The directory that etcd's --data-dir names. quorumd's files are in its folder `quorumd`, and etcd's in `member`.
/// quorumd never changes etcd's files, and never starts empty beside them.
class etcd_data_dir {
 public:
  explicit etcd_data_dir(std::string path)
      : path_(std::move(path)) {}

  /// Whether a node of quorumd lives here.
  [[nodiscard]] bool has_node();
  /// Whether there is data that a new node must begin with.
  [[nodiscard]] bool has_inheritance() const;
  /// Creates the node from `import.db`, otherwise from etcd's own files if they are known to be complete. Returns a
  /// line for the log.
  [[nodiscard]] storage::result<std::string> inherit(const config::settings& s);
  /// Fails if etcd has run here since then, or was restored here.
  [[nodiscard]] storage::result<void> check_etcd_is_unchanged();

 private:
  [[nodiscard]] std::string file(const char* name) const { return storage::join(path_, name); }
  [[nodiscard]] storage::result<std::string> fingerprint();
  [[nodiscard]] storage::result<void> note_fingerprint();

  const std::string path_;
  storage::posix_files files_{storage::posix_files::owner::directory};
};

} // namespace quorumd::cli
