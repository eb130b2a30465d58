#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::node {

/// Equal at all correct members.
struct snapshot_summary {
  hotstuff::block_height height;
  hotstuff::epoch_number epoch;
  std::uint64_t content_bytes = 0;
  hotstuff::digest digest{};

  friend auto operator<=>(const snapshot_summary&, const snapshot_summary&) = default;
};

/// The SHA-256 of a snapshot's content, by the rules of a charter's level. It takes any bytes. Level 8 hashes the
/// encoding of most sections. Level 9 hashes the decoded values, so neither the encoding nor the slicing matters.
/// Digests of different levels are never equal.
class content_digest {
 public:
  content_digest(const hotstuff::crypto& tools, std::uint16_t level);

  /// False if the block is malformed.
  [[nodiscard]] bool add(std::span<const std::byte> block);
  /// Adds the next blocks of the file, about so many bytes. Whether there are more.
  [[nodiscard]] storage::result<bool> read_on(storage::snapshot_reader& file, std::size_t bytes_max);
  [[nodiscard]] snapshot_summary finish(const snapshot_mark& at);

 private:
  struct stream {
    hotstuff::byte_writer pending;
    hotstuff::digest sum{};
  };

  [[nodiscard]] bool add(const kv::snapshot_section_view& section);
  void fold(stream& s, bool all);

  const hotstuff::crypto* tools_;
  bool hashes_values_;
  stream content_;
  stream ledger_; ///< from level 9 on, because its pieces may end anywhere
  std::uint64_t bytes_ = 0;
};

} // namespace quorumd::node
