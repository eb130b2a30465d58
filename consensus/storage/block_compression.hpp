#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <vector>

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace quorumd::storage {

// In a compressed snapshot, a block that begins with zstd's magic number is one zstd frame (RFC 8878) that names its
// content's size. Any other block is stored as it is.

/// Keeps zstd's memory, about 1 MiB, for the next block. Only one thread at a time may use it.
class block_compressor {
 public:
  /// The block as it is stored, valid until the next call. It depends on nothing but the block, so that snapshots have
  /// equal blocks in common.
  [[nodiscard]] std::span<const std::byte> compress(std::span<const std::byte> block);

 private:
  struct freed {
    void operator()(ZSTD_CCtx_s* c) const noexcept;
  };
  /// 0 if the frame would be larger than `bytes_max`.
  [[nodiscard]] std::size_t make_frame(std::span<const std::byte> content, std::size_t bytes_max);

  std::unique_ptr<ZSTD_CCtx_s, freed> context_;
  std::vector<std::byte> frame_;
};

/// The size that a stored block claims for its content. It may be any bytes.
[[nodiscard]] std::size_t decompressed_size(std::span<const std::byte> stored);

/// Only one thread at a time may use it.
class block_decompressor {
 public:
  /// Replaces a stored block by its content. False: it is malformed, or its content exceeds snapshot_block_max.
  [[nodiscard]] bool decompress(std::vector<std::byte>& block);

 private:
  struct freed {
    void operator()(ZSTD_DCtx_s* c) const noexcept;
  };

  std::unique_ptr<ZSTD_DCtx_s, freed> context_;
  std::vector<std::byte> frame_;
};

} // namespace quorumd::storage
