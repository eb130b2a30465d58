#pragma once

#include "consensus/storage/block_compression.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/snapshot.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace quorumd::node {

/// A few blocks of a snapshot on their way into a state. Decoding them needs no other block, so several threads can
/// each decode their own.
class decoded_blocks {
 public:
  struct section {
    kv::snapshot_section_view view;
    std::vector<kv::prepared_record> records{}; ///< if it has any
  };

  /// Replaces the blocks by the reader's next ones, until its decompressed position has reached `until`. Returns
  /// whether the file has more.
  [[nodiscard]] storage::result<bool> read(storage::snapshot_reader& from, std::uint64_t until);
  /// Replaces the blocks by a copy of this one.
  void assign(std::span<const std::byte> block);

  /// The records' values go into that heap.
  void decode(kv::page_heap& pages);
  /// The sections before the first malformed one. They have views of the blocks.
  [[nodiscard]] std::span<section> sections() { return sections_; }
  [[nodiscard]] const wire::decoded<void>& outcome() const { return outcome_; }

 private:
  [[nodiscard]] wire::decoded<void> decode(kv::page_heap& pages, std::span<const std::byte> block);

  std::vector<std::vector<std::byte>> blocks_;
  std::size_t count_ = 0; ///< later blocks are buffers for reuse
  bool are_compressed_ = false;
  storage::block_decompressor decompressor_;
  std::vector<kv::record_view> views_;
  std::vector<section> sections_;
  wire::decoded<void> outcome_;
};

} // namespace quorumd::node
