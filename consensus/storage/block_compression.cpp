#include "consensus/storage/block_compression.hpp"

#include "consensus/storage/snapshot_file.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"

#include <algorithm>
#include <new>
#include <zstd.h>

namespace quorumd::storage {
namespace {

constexpr int block_compression_level = 1;
/// A block is tried only if so much of its middle shrinks by an eighth. So random values cost little time.
constexpr std::size_t sample_bytes = std::size_t{4} * 1024;

bool is_frame(std::span<const std::byte> block) {
  return block.size() >= 4 && load_le<std::uint32_t>(block.data()) == ZSTD_MAGICNUMBER;
}

} // namespace

void block_compressor::freed::operator()(ZSTD_CCtx_s* c) const noexcept {
  ZSTD_freeCCtx(c);
}

std::size_t block_compressor::make_frame(std::span<const std::byte> content, std::size_t bytes_max) {
  if (!context_) context_.reset(ZSTD_createCCtx());
  if (!context_) throw std::bad_alloc();
  frame_.resize(std::max(frame_.size(), bytes_max));
  const std::size_t bytes = ZSTD_compressCCtx(context_.get(), frame_.data(), bytes_max, content.data(), content.size(),
                                              block_compression_level);
  return ZSTD_isError(bytes) != 0 ? 0 : bytes;
}

std::span<const std::byte> block_compressor::compress(std::span<const std::byte> block) {
  QUORUMD_INVARIANT(!block.empty(), "a length of 0 marks the footer");
  const bool must = is_frame(block); // a reader would take it for compressed
  if (!must && block.size() > 4 * sample_bytes &&
      make_frame(block.subspan(block.size() / 2, sample_bytes), sample_bytes - sample_bytes / 8) == 0)
    return block;
  const std::size_t bytes = make_frame(block, must ? ZSTD_compressBound(block.size()) : block.size() - 1);
  return bytes == 0 ? block : std::span<const std::byte>(frame_).first(bytes);
}

std::size_t decompressed_size(std::span<const std::byte> stored) {
  if (!is_frame(stored)) return stored.size();
  // zstd's answers for an unknown size and for a bad frame are huge too.
  return std::min<std::size_t>(ZSTD_getFrameContentSize(stored.data(), stored.size()), snapshot_block_max + 1);
}

void block_decompressor::freed::operator()(ZSTD_DCtx_s* c) const noexcept {
  ZSTD_freeDCtx(c);
}

bool block_decompressor::decompress(std::vector<std::byte>& block) {
  if (!is_frame(block)) return true;
  const std::size_t bytes = decompressed_size(block);
  if (bytes == 0 || bytes > snapshot_block_max) return false;
  if (!context_) context_.reset(ZSTD_createDCtx());
  if (!context_) throw std::bad_alloc();
  frame_.assign(block.begin(), block.end());
  block.resize(bytes);
  // One call into a buffer of the announced size, so that the frame cannot choose the size of zstd's window.
  return ZSTD_decompressDCtx(context_.get(), block.data(), bytes, frame_.data(), frame_.size()) == bytes;
}

} // namespace quorumd::storage
