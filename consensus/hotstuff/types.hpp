#pragma once

#include "consensus/types/ids.hpp"

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace quorumd::hotstuff {

using bytes = std::vector<std::byte>;
using digest = std::array<std::byte, 32>;     ///< SHA-256
using public_key = std::array<std::byte, 32>; ///< Ed25519
using signature = std::array<std::byte, 64>;

/// A time with the same members and weights. The first epoch is 1.
using epoch_number = strong_u64<struct epoch_tag>;
/// A time with the same leader. The first view of each epoch is 1.
using view_number = strong_u64<struct view_tag>;
/// A block's place in the chain. Heights continue across epochs.
using block_height = strong_u64<struct height_tag>;

/// A moment of the owner's steady clock, or a duration.
using millis = std::chrono::milliseconds;
inline constexpr millis never = millis::max();

/// The place of a block within its epoch. View 0 stands for the block after which the epoch began.
struct round {
  view_number view;
  std::uint64_t step = 0;

  friend constexpr auto operator<=>(const round&, const round&) = default;
};

inline constexpr std::size_t members_least = 4;
inline constexpr std::size_t members_max = 16;

// All members must judge a block alike, so these limits are constants.
inline constexpr std::size_t batch_bytes_max = std::size_t{2176} * 1024; ///< one command of 2 MiB fits
inline constexpr std::size_t block_bytes_max = std::size_t{3} * 1024 * 1024;
inline constexpr std::size_t block_batches_max = 64;
/// A member holds batches with so many sequence numbers after their origin's last counted one.
inline constexpr std::uint64_t lane_window = 64;
/// The light batches of all origins together. A slow network carries them in a fraction of a timeout.
inline constexpr std::size_t usual_light_bytes = std::size_t{128} * 1024;

/// Hashes, and checks signatures. That needs no private key.
class verifier {
 public:
  virtual ~verifier() = default;
  [[nodiscard]] virtual digest hash(std::span<const std::byte> text) const = 0;
  [[nodiscard]] virtual bool verify(const public_key& key, std::span<const std::byte> text,
                                    const signature& s) const = 0;
};

/// Also signs, deterministically, with this member's key.
class crypto : public verifier {
 public:
  [[nodiscard]] virtual signature sign(std::span<const std::byte> text) const = 0;
};

} // namespace quorumd::hotstuff
