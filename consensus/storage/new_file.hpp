#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace quorumd::storage {

/// A file that gets its name when it is complete. If the process dies earlier, no file remains. On file systems without
/// nameless files, a file with `.part` after its name may remain.
class new_file {
 public:
  /// Creates the file in this directory.
  [[nodiscard]] static result<std::unique_ptr<new_file>> create(file_system& files, const std::string& directory);
  ~new_file();
  new_file(const new_file&) = delete;
  new_file& operator=(const new_file&) = delete;

  /// Appends the bytes and syncs them. Otherwise, on a node's own disk, a large file in the page cache would delay the
  /// log's syncs.
  [[nodiscard]] result<void> append(std::string_view bytes);
  [[nodiscard]] std::uint64_t size() const { return size_; }
  /// The path at which the file can be read before it has its name.
  [[nodiscard]] const std::string& path() const { return path_; }
  /// Gives the file its name, durably. Replaces an existing file.
  [[nodiscard]] result<void> publish(const std::string& name);

 private:
  new_file(file_system& files, std::string directory, int fd, std::string part);

  file_system& files_;
  const std::string directory_;
  int fd_;
  std::string part_; ///< the temporary name; empty: none
  std::string path_;
  std::unique_ptr<file> content_; ///< opened through `files_`, which may encrypt it
  std::uint64_t size_ = 0;
};

} // namespace quorumd::storage
