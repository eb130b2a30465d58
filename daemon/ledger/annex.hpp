#pragma once

#include "consensus/hotstuff/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::ledger {

inline constexpr std::size_t batch_receipts_max = 16;
inline constexpr std::size_t nonce_bytes_max = 64;

/// The origin asks all members to sign the reply to one of the batch's commands.
struct signature_request {
  std::uint32_t command = 0; ///< its position in the batch
  std::uint64_t ticket = 0;  ///< the origin's number for it, which the answers repeat
  std::string nonce;

  friend bool operator==(const signature_request&, const signature_request&) = default;
};

/// A member's signed word that it can vote with the weights that are due (handover.hpp).
struct pledge {
  node_id member;
  std::uint64_t clock_ms = 0;
  std::uint16_t reached = 0; ///< a hotstuff::seat_set: itself, and the members whose pledges arrive
  hotstuff::signature value{};

  friend bool operator==(const pledge&, const pledge&) = default;
};

/// A view in which a member has timed out alone.
struct lonely_timeout {
  hotstuff::epoch_number epoch;
  hotstuff::view_number view;

  friend bool operator==(const lonely_timeout&, const lonely_timeout&) = default;
};

/// The content of a batch besides its commands, from pledge_level on. It takes the place of an approval and begins with
/// the serial 0, so earlier versions ignore it.
struct annex {
  /// The change that became due in this block has the pledges of a quorum of its weights.
  hotstuff::block_height pledged_for{};
  std::vector<pledge> pledges{};
  /// The origin's signature of the charter that a quorum approves (lineage.hpp).
  std::optional<hotstuff::signature> endorsement{};
  /// It asks for a new epoch, in which it can vote again.
  std::optional<lonely_timeout> rejoins{};
  std::vector<signature_request> receipts{}; ///< in the order of their commands

  friend bool operator==(const annex&, const annex&) = default;
};

/// An empty annex has no bytes.
[[nodiscard]] hotstuff::bytes encode(const annex& a);
/// The annex in a batch's body. It is empty if the body has an approval, or a malformed annex.
[[nodiscard]] annex annex_in(std::span<const std::byte> body);

} // namespace quorumd::ledger
