#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/entropy.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Rewrites a data directory of the first version in the current formats, before a node opens it. The old files move to
/// a directory inside it, which is a complete data directory of the first version.
///
/// The new files are complete and durable before anything moves. The identity moves first and comes back last, because
/// every version refuses a directory without it. After a crash at any step, the next call continues or starts again.
class directory_upgrade {
 public:
  directory_upgrade(storage::file_system& files, coro::entropy& entropy, std::string data_dir,
                    storage::snapshot_progress progress = {});

  /// Returns where the old files are; nothing if there was nothing to upgrade. Blocks.
  [[nodiscard]] storage::result<std::optional<std::string>> run();

 private:
  using result = storage::result<void>;
  [[nodiscard]] storage::result<std::optional<std::string>> find_unfinished();
  [[nodiscard]] storage::result<std::string> fresh_backup();
  [[nodiscard]] result build(const std::string& backup);
  [[nodiscard]] storage::result<log_index> build_snapshot(const std::string& backup);
  [[nodiscard]] result finish(const std::string& backup);
  [[nodiscard]] result swap_snapshots(const std::string& backup);
  [[nodiscard]] result swap_log(const std::string& backup);
  [[nodiscard]] result restore_identity(const std::string& backup);
  [[nodiscard]] storage::result<bool> exists(const std::string& path);
  [[nodiscard]] result remove(const std::string& path);
  [[nodiscard]] result move_all(const std::vector<std::string>& names, const std::string& from, const std::string& to);

  storage::file_system& files_;
  coro::entropy& entropy_;
  const std::string data_dir_;
  const std::string wal_;
  const std::string snapshots_;
  const storage::snapshot_progress progress_;
};

} // namespace quorumd::node
