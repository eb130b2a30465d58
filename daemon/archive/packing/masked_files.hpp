#pragma once

#include "consensus/storage/file.hpp"

#include <array>

namespace quorumd::archive {

/// A file system for temporary copies of encrypted data. It encrypts each file with a key that only this process has,
/// so the disk keeps no plain text after the process has ended. It opens only files that it has written, or empty ones.
/// An open file may outlive it.
///
/// It does not authenticate, because the readers compare checksums, and other users cannot write to those files.
class masked_files final : public storage::file_system {
 public:
  explicit masked_files(storage::file_system& below);

  storage::result<std::unique_ptr<storage::file>> open(const std::string& path, mode m) override;
  storage::result<void> rename(const std::string& from, const std::string& to) override {
    return below_.rename(from, to);
  }
  storage::result<void> remove(const std::string& path) override { return below_.remove(path); }
  storage::result<void> sync_directory(const std::string& path) override { return below_.sync_directory(path); }
  storage::result<std::vector<std::string>> list(const std::string& path) override { return below_.list(path); }
  storage::result<void> make_directory(const std::string& path) override { return below_.make_directory(path); }
  storage::result<std::unique_ptr<storage::file_lock>> lock(const std::string& path) override {
    return below_.lock(path);
  }
  storage::result<std::uint64_t> free_bytes(const std::string& path) override { return below_.free_bytes(path); }

 private:
  storage::file_system& below_;
  std::array<unsigned char, 32> key_{};
};

} // namespace quorumd::archive
