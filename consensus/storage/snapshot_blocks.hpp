#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/storage_error.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// Access to single blocks of snapshot files. Blocks that two files share need not be sent again. Calls block.
namespace quorumd::storage {

/// The header of a block as one number: its length and the checksum of both. Blocks with equal headers count as equal,
/// until the file that was built from them is checked as a whole.
using block_head = std::uint64_t;

/// Maximum number of headers that one job reads. Each may be a separate read from disk, and others need the worker too.
inline constexpr std::size_t block_looks = 256;

struct placed_block {
  std::uint64_t at = 0; ///< offset of its header in the file
  block_head head = 0;
  [[nodiscard]] std::uint64_t end() const;
};
/// The size of the block in a file, with its header.
[[nodiscard]] std::uint64_t bytes_of_block(block_head head);

/// Walks over a snapshot file by reading only the headers. The file may be incomplete.
class block_walk {
 public:
  explicit block_walk(file& of)
      : file_(&of) {}
  /// The next complete block; nothing after the last one.
  [[nodiscard]] result<std::optional<placed_block>> next();

 private:
  file* file_;
  std::uint64_t size_ = 0;
  std::uint64_t at_ = 0; ///< 0: nothing read yet
};

/// The blocks that a member already has while it receives a snapshot. They are in its own newest snapshot and in parts
/// of other snapshots that arrived earlier. The files stay open, so they remain readable and keep their disk space
/// after their removal.
class block_stock {
 public:
  /// `index` is the index of the snapshot that is being received.
  [[nodiscard]] static result<std::unique_ptr<block_stock>> open(file_system& fs, const std::string& directory,
                                                                 group_id group, log_index index);
  /// Finds about `blocks` more blocks. Returns false once all are found, or blocks_max.
  [[nodiscard]] result<bool> find_on(std::size_t blocks);
  /// The headers of all blocks, ascending and without duplicates. Call it once all are found.
  [[nodiscard]] std::vector<block_head> heads() const;
  /// Reads the block with its header. Returns `corrupt` if it is missing or does not match its header.
  [[nodiscard]] result<void> read(block_head head, std::vector<std::byte>& into) const;

  static constexpr std::size_t blocks_max = std::size_t{256} * 1024;

 private:
  struct found {
    block_head head = 0;
    std::uint64_t at = 0;
    std::size_t file = 0;
  };
  std::vector<std::unique_ptr<file>> files_;
  std::vector<found> found_; ///< sorted by header once all are found
  std::size_t walked_ = 0;   ///< number of files
  std::optional<block_walk> walk_;
};

} // namespace quorumd::storage
