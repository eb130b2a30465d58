#pragma once

#include "wire/peer_message.hpp"

#include <cstddef>
#include <span>

namespace quorumd::testing {

/// Compresses a chunk of a plain snapshot as a member of 0.8.0 does: into one zstd frame with a checksum.
[[nodiscard]] wire::shared_bytes packed_frame(std::span<const std::byte> plain);

} // namespace quorumd::testing
