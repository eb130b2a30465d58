#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "wire/chunk_packing.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::node {

// Between a snapshot's file and the chunks in which it travels. Blocking: for the snapshot worker.

/// The blocks of a file that its receiver already has. They are not sent.
class known_blocks {
 public:
  explicit known_blocks(storage::block_walk of)
      : walk_(of) {}
  void add(const std::vector<storage::block_head>& heads);

  /// The next part to send from an offset, which is not below the last one: so many bytes, or the heads of these
  /// blocks. Neither: one job cannot look at all blocks that have to be skipped, so ask again.
  struct stretch {
    std::uint64_t bytes = 0;
    std::vector<storage::block_head> known;
  };
  [[nodiscard]] storage::result<stretch> next(std::uint64_t offset, std::size_t at_most);

 private:
  [[nodiscard]] bool knows(const storage::placed_block& b) const;
  [[nodiscard]] storage::result<void> advance();

  storage::block_walk walk_;
  std::optional<storage::placed_block> next_; ///< that is not sent completely
  bool begun_ = false;
  std::vector<storage::block_head> known_; ///< ascending
};

/// A part of a file, as it is sent.
struct snapshot_part {
  wire::shared_bytes bytes;
  std::uint64_t file_bytes = 0; ///< 0: ask again
  bool known = false;           ///< `bytes` are the heads of blocks
};
/// At most so many bytes of the file from the offset on, or the heads of blocks that the receiver has. `corrupt` if
/// the file ends before the offset.
[[nodiscard]] storage::result<snapshot_part> read_part(storage::snapshot_reader& from, std::uint64_t offset,
                                                       std::size_t at_most, known_blocks& known);

/// Writes the content of a chunk; see snapshot_receiver::write(). A chunk that cannot be unpacked is `corrupt`, and
/// nothing of it is written.
[[nodiscard]] storage::result<void> write_chunk(storage::snapshot_receiver& to, wire::chunk_unpacker& unpacker,
                                                const wire::snapshot_chunk& c);

} // namespace quorumd::node
