#pragma once

#include "consensus/hotstuff/types.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace quorumd::hotstuff {

/// The commands of one member's clients. Only that member, the origin, can sign them.
struct batch {
  node_id origin;
  std::uint64_t sequence = 0; ///< starts at 1
  digest previous{};          ///< the id of the origin's previous batch; zeros before the first
  boot_id boot;
  std::uint64_t clock_ms = 0; ///< the origin's calendar clock
  bytes body;                 ///< the core does not interpret it
  signature signed_by{};
  digest id{};          ///< covers everything but the signature
  bool is_name = false; ///< it has only the origin, the sequence number, the signature and the id (block_outline.hpp)

  [[nodiscard]] std::size_t size() const { return body.size() + 132; }
};
using batch_ref = std::shared_ptr<const batch>;

/// The last batch of an origin that counted. Only the batch that names it can count next, so a leader cannot repeat or
/// reorder batches.
struct origin_head {
  std::uint64_t sequence = 0;
  digest id{};

  [[nodiscard]] bool precedes(const batch& b) const { return b.sequence == sequence + 1 && b.previous == id; }
  friend bool operator==(const origin_head&, const origin_head&) = default;
};

struct seat_signature {
  std::uint8_t seat = 0;
  signature value{};

  friend bool operator==(const seat_signature&, const seat_signature&) = default;
};

/// A quorum of votes for one block (QC). The certificate of an epoch's beginning has view 0 and no votes.
struct certificate {
  epoch_number epoch;
  round at;
  digest block{};
  std::vector<seat_signature> votes; ///< ascending seats

  friend bool operator==(const certificate&, const certificate&) = default;
};

/// A member's signed promise to vote no more in a view, with the round of its highest certificate.
struct timeout_report {
  std::uint8_t seat = 0;
  round high;
  signature value{};

  friend bool operator==(const timeout_report&, const timeout_report&) = default;
};

/// A quorum of timeouts for one view (TC). It opens the next view. It travels with a certificate of the same epoch.
struct timeout_certificate {
  view_number view;
  std::vector<timeout_report> reports; ///< ascending seats

  [[nodiscard]] round highest() const {
    round most;
    for (const timeout_report& r : reports) most = std::max(most, r.high);
    return most;
  }
  friend bool operator==(const timeout_certificate&, const timeout_certificate&) = default;
};

/// A block without its batches.
struct header {
  round at;
  block_height height;
  certificate parent;
  digest content{}; ///< covers the batches
  digest id{};      ///< covers everything else, also the votes in `parent`

  [[nodiscard]] epoch_number epoch() const { return parent.epoch; }
};

struct block : header {
  std::vector<batch_ref> batches; ///< none at step 0

  [[nodiscard]] bool is_whole() const { return std::ranges::none_of(batches, &batch::is_name); }
  [[nodiscard]] std::size_t size() const {
    std::size_t sum = 256 + parent.votes.size() * sizeof(signature);
    for (const batch_ref& b : batches) sum += b->size();
    return sum;
  }
};
using block_ref = std::shared_ptr<const block>;

/// Certifies a block through its descendants. If one of them has a step above 0, it also proves the block's commit.
struct chain_proof {
  std::vector<header> later; ///< each is the child of the one before
  certificate top;           ///< for the last of them, or for the block itself
};

/// An entry of the log.
struct committed_block {
  block_ref block;
  /// A block may lack it if its child has step 0: the proof of a later block covers it. The last block of an epoch has
  /// one.
  std::optional<chain_proof> proof;
};

} // namespace quorumd::hotstuff
