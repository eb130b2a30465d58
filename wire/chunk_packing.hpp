#pragma once

#include "wire/codec_error.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <vector>

struct ZSTD_DCtx_s;

namespace quorumd::wire {

/// Restores the file's bytes from a chunk. A member of 0.8.0 compresses each chunk of a plain snapshot into a separate
/// zstd frame (RFC 8878). Only one thread at a time may use it.
class chunk_unpacker {
 public:
  /// Returns the chunk's own bytes if they are not compressed. Otherwise the result is valid until the next call and
  /// was checked. A frame that does not contain exactly packed_of bytes returns `packing`. Never allocates more than
  /// snapshot_chunk_bytes_max.
  [[nodiscard]] decoded<std::span<const std::byte>> unpack(const snapshot_chunk& c);

 private:
  struct freed {
    void operator()(ZSTD_DCtx_s* c) const noexcept;
  };
  std::unique_ptr<ZSTD_DCtx_s, freed> context_; ///< created for the first compressed chunk
  std::vector<std::byte> plain_;
};

} // namespace quorumd::wire
