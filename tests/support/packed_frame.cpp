#include "tests/support/packed_frame.hpp"

#include "consensus/types/invariant.hpp"

#include <zstd.h>

#include <memory>

namespace quorumd::testing {

wire::shared_bytes packed_frame(std::span<const std::byte> plain) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  const std::size_t capacity = ZSTD_compressBound(plain.size());
  const chunk_ref frame = chunk_ref::allocate(capacity);
  const std::size_t n = ZSTD_compress2(context.get(), frame.data(), capacity, plain.data(), plain.size());
  QUORUMD_INVARIANT(ZSTD_isError(n) == 0, "a frame fits into its bound");
  return {frame, {frame.data(), n}};
}

} // namespace quorumd::testing
