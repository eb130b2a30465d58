#pragma once

#include "consensus/hotstuff/blocks.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

namespace quorumd::hotstuff {

/// Only the stream of the view's leader may bring it. It needs no signature.
struct proposal {
  block_ref block;
  std::optional<timeout_certificate> opener; ///< at step 0, except in view 1
};

/// The sender's vote.
struct vote {
  epoch_number epoch;
  round at;
  digest block{};
  signature value{};

  friend bool operator==(const vote&, const vote&) = default;
};

/// The certificates that show how far the sender is. They prove its view.
struct standing {
  certificate high;
  std::optional<timeout_certificate> opener; ///< if `high` is from an earlier view

  [[nodiscard]] view_number view() const {
    return std::max({view_number(1), high.at.view, opener ? opener->view.next() : view_number()});
  }
};

/// The sender votes no more in the view of `shown`.
struct timeout {
  standing shown;
  signature value{};
  std::optional<vote> last_vote; ///< exposes a leader that has offered two blocks in one round
};

/// Finishes the last write, opens a view, or tells a member that it is behind.
struct news {
  standing shown;
  block_height committed; ///< only the sender's word
};

/// Asks for the certified blocks above a height.
struct fetch {
  block_height after;
  certificate high; ///< the receiver may hold this block without knowing that it is certified
};

struct chain {
  std::vector<block_ref> blocks; ///< not empty; each is the child of the one before, in one epoch
  chain_proof proof;             ///< for the last block
};

/// The answer to a fetch: committed blocks, then certified ones. Either may be missing.
struct answer {
  std::vector<chain> chains;
};

/// Two votes of one member for different blocks in one round. No correct member signs that.
struct evidence {
  node_id member;
  vote first;
  vote second;

  friend bool operator==(const evidence&, const evidence&) = default;
};

/// The batches of one origin that the sender holds, without a gap after the last counted one.
struct lane_receipt {
  node_id origin;
  std::uint64_t counted = 0;  ///< a sequence number
  std::uint8_t unchanged = 0; ///< so many batches follow it as in the sender's earlier receipts
  std::vector<digest> ids{};  ///< the further batches
  node_id asks{};             ///< this member should send it the next batches; 0: none
};

struct receipt {
  std::uint64_t echo = 0; ///< the number of the probe that it answers; 0: none
  std::vector<lane_receipt> lanes{};
};

/// Asks for a whole receipt. It arrives after all batches that were sent before it.
struct probe {
  std::uint64_t number = 0;
};

/// Asks the leader for batches that its proposal names.
struct batch_request {
  digest block{};
  std::vector<digest> ids;
};

using message =
    std::variant<proposal, vote, timeout, news, fetch, answer, batch_ref, evidence, receipt, probe, batch_request>;

/// The promises of a member in one epoch.
struct signer_state {
  certificate high; ///< the highest that it knows; it names the epoch
  std::optional<vote> last_vote;
  view_number timed_out; ///< it votes neither in this view nor in an earlier one
};

/// Everything but blocks that the journal keeps.
struct saved_state {
  signer_state signer;
  std::optional<timeout_certificate> opener;
  std::vector<evidence> accusations;
};

} // namespace quorumd::hotstuff
