#include "wire/chunk_packing.hpp"

#include <zstd.h>

#include <format>
#include <new>
#include <string>

namespace quorumd::wire {
namespace {

codec_error unreadable(const std::string& what) {
  return {codec_errc::packing, std::format("a snapshot's chunk cannot be unpacked: {}", what)};
}

} // namespace

void chunk_unpacker::freed::operator()(ZSTD_DCtx_s* c) const noexcept {
  ZSTD_freeDCtx(c);
}

decoded<std::span<const std::byte>> chunk_unpacker::unpack(const snapshot_chunk& c) {
  const std::span<const std::byte> from = c.bytes.bytes;
  if (c.packed_of == 0) return from;
  if (c.packed_of > snapshot_chunk_bytes_max) return unreadable("it announces more bytes than the maximum of a chunk");
  if (!context_) context_.reset(ZSTD_createDCtx());
  if (!context_) throw std::bad_alloc();
  plain_.resize(c.packed_of);
  // Decompress in one call into a buffer of the announced size. So the frame cannot make zstd allocate a window of its
  // choice.
  const std::size_t n = ZSTD_decompressDCtx(context_.get(), plain_.data(), plain_.size(), from.data(), from.size());
  if (ZSTD_isError(n) != 0) return unreadable(ZSTD_getErrorName(n));
  if (n != c.packed_of) return unreadable(std::format("{} bytes were announced, and there are {}", c.packed_of, n));
  return std::span<const std::byte>(plain_);
}

} // namespace quorumd::wire
