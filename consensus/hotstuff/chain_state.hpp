#pragma once

#include "consensus/hotstuff/application.hpp"
#include "consensus/hotstuff/block_tree.hpp"
#include "consensus/hotstuff/messages.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace quorumd::hotstuff {

/// Where a member stands after a committed block.
struct anchor {
  committee members;
  tree_root root;
};

/// The committed chain and the blocks above it. It commits the blocks that verified certificates decide, and moves to
/// the next epoch when the application says so.
class chain_state {
 public:
  /// Keeps the `journaled` blocks that descend from the anchor.
  chain_state(application& app, anchor from, std::vector<block_ref> journaled);

  [[nodiscard]] const committee& members() const { return members_; }
  [[nodiscard]] block_tree& tree() { return tree_; }
  [[nodiscard]] const block_tree& tree() const { return tree_; }

  /// Commits what the proof of this block decides. The tree holds the block. Blocks after the end of the epoch are
  /// void.
  void commit(const digest& block, const chain_proof& proof, std::vector<committed_block>& out);
  /// A snapshot has replaced the chain up to a later block.
  void jump_to(anchor a);

  /// Whether each block and header is the child of the one before, and `top` names the last. A faulty quorum can
  /// certify any place, so the heights are checked too.
  [[nodiscard]] bool is_linked(const chain& c) const;
  /// Adds the blocks of a verified chain. Whether there was a new one.
  bool add(const chain& c);
  /// The answer to a fetch. `logged` begins after the height that was asked for.
  [[nodiscard]] answer answer_with(block_height after, std::span<const committed_block> logged) const;

 private:
  application& app_;
  committee members_;
  block_tree tree_;
};

/// An answer has about this many bytes of committed blocks.
inline constexpr std::size_t answer_bytes = std::size_t{1024} * 1024;

} // namespace quorumd::hotstuff
