#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_file.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::etcd_files {

/// Creates a file without a name in the directory.
[[nodiscard]] storage::result<std::unique_ptr<storage::file>> scratch_file(storage::file_system& files,
                                                                           const std::string& directory);

/// A file system in which one path shows a plain snapshot, although the user gave an archive or a pipe. Readers open it
/// as often as they like, and their errors name that path. All other paths are unchanged.
class snapshot_input final : public storage::file_system {
 public:
  /// The first open() unpacks an archive in the directory `scratch`. `content` replaces the file at the path.
  snapshot_input(storage::file_system& files, std::string path, std::string scratch,
                 storage::snapshot_progress progress = {}, std::unique_ptr<storage::file> content = {})
      : files_(files)
      , path_(std::move(path))
      , scratch_(std::move(scratch))
      , progress_(std::move(progress))
      , content_(std::move(content)) {}

  [[nodiscard]] const std::string& path() const { return path_; }

  storage::result<std::unique_ptr<storage::file>> open(const std::string& path, mode m) override;
  storage::result<void> rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  storage::result<void> remove(const std::string& path) override { return files_.remove(path); }
  storage::result<void> sync_directory(const std::string& path) override { return files_.sync_directory(path); }
  storage::result<std::vector<std::string>> list(const std::string& path) override { return files_.list(path); }
  storage::result<void> make_directory(const std::string& path) override { return files_.make_directory(path); }
  storage::result<std::unique_ptr<storage::file_lock>> lock(const std::string& path) override {
    return files_.lock(path);
  }
  storage::result<std::uint64_t> free_bytes(const std::string& path) override { return files_.free_bytes(path); }

 private:
  [[nodiscard]] storage::result<void> prepare();
  [[nodiscard]] storage::result<std::unique_ptr<storage::file>> view() const;

  storage::file_system& files_;
  const std::string path_;
  const std::string scratch_;
  const storage::snapshot_progress progress_;
  std::shared_ptr<storage::file> content_;
  std::optional<storage::result<void>> prepared_;
};

} // namespace quorumd::etcd_files
