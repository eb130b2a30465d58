#pragma once

#include "consensus/hotstuff/blocks.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::hotstuff {

/// The last committed block.
struct tree_root {
  digest id{};
  block_height height;
  round at; ///< view 0 if it belongs to an earlier epoch
};

/// The uncommitted blocks that descend from the last committed one. A block stays until a commit passes it or rules it
/// out, because a certificate may still name it.
class block_tree {
 public:
  explicit block_tree(const tree_root& r)
      : root_(r) {}

  [[nodiscard]] const tree_root& root() const { return root_; }
  /// The height of a block in the tree, or of the root.
  [[nodiscard]] std::optional<block_height> height_of(const digest& id) const;
  [[nodiscard]] bool holds(const digest& id) const { return height_of(id).has_value(); }
  /// Whether the tree holds the block's parent, one height below the block.
  [[nodiscard]] bool fits(const header& h) const;
  [[nodiscard]] bool has_round(round at) const;
  /// The blocks after the root up to this one, which the tree holds.
  [[nodiscard]] std::vector<block_ref> path_to(const digest& id) const;
  /// The highest certificate of a block in the tree; null if there is none.
  [[nodiscard]] const certificate* highest() const;
  /// Whether the tree holds the block without a certificate for it.
  [[nodiscard]] bool lacks_certificate(const digest& id) const;

  /// The block fits(). False if the tree held it already.
  bool add(block_ref b, bool journaled = false);
  void certify(const certificate& q);
  /// The blocks of path_to() that are not in the journal. They count as journaled from now on.
  [[nodiscard]] std::vector<block_ref> take_unjournaled(const digest& id);
  /// Drops every block that does not descend from the new root.
  void move_root(const tree_root& r);
  void clear() { nodes_.clear(); }

 private:
  struct node {
    block_ref block;
    std::optional<certificate> certified;
    bool journaled = false;
  };

  tree_root root_;
  std::map<digest, node> nodes_;
};

/// The headers of a chain whose last one `top` certifies. Each header certifies the one before it.
class certified_path {
 public:
  /// The blocks and the proof must outlive this object.
  certified_path(std::span<const block_ref> blocks, const chain_proof& proof);

  /// The first so many blocks are committed: a certified block of a step above 0 commits its ancestors.
  [[nodiscard]] std::size_t committed() const { return committed_; }
  /// Whether the proof of that committed block needs only one header.
  [[nodiscard]] bool has_short_proof(std::size_t at) const { return commits_parent(at + 1); }
  /// The shortest proof of that block's commit.
  [[nodiscard]] chain_proof proof_of(std::size_t at) const;

 private:
  [[nodiscard]] bool commits_parent(std::size_t at) const;

  std::vector<const header*> headers_;
  const certificate& top_;
  std::size_t committed_ = 0;
};

} // namespace quorumd::hotstuff
