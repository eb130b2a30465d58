#pragma once

#include "consensus/hotstuff/messages.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

/// The bytes of messages, of the log and of the journal (docs/internals/hotstuff-protocol.md). Decoders take any bytes.
/// They check every length before they allocate, and compute the ids. They check no signature.
namespace quorumd::hotstuff {

/// These compute the ids.
[[nodiscard]] digest id_of(const crypto& c, const batch& b);
[[nodiscard]] block_ref make_block(const crypto& c, round at, block_height height, certificate parent,
                                   std::vector<batch_ref> batches);

[[nodiscard]] bytes encode(const message& m);
[[nodiscard]] bytes encode(const block& b);
[[nodiscard]] bytes encode(const committed_block& b);
[[nodiscard]] bytes encode(const saved_state& s);

[[nodiscard]] std::optional<message> decode_message(const crypto& c, std::span<const std::byte> from);
/// Null if the bytes are no block.
[[nodiscard]] block_ref decode_block(const crypto& c, std::span<const std::byte> from);
[[nodiscard]] std::optional<committed_block> decode_committed(const crypto& c, std::span<const std::byte> from);
[[nodiscard]] std::optional<saved_state> decode_saved(std::span<const std::byte> from);

} // namespace quorumd::hotstuff
