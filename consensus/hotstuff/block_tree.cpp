#include "consensus/hotstuff/block_tree.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::hotstuff {

std::optional<block_height> block_tree::height_of(const digest& id) const {
  if (id == root_.id) return root_.height;
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? std::nullopt : std::optional(found->second.block->height);
}

bool block_tree::fits(const header& h) const {
  const std::optional<block_height> parent = height_of(h.parent.block);
  return parent && h.height == parent->next();
}

bool block_tree::has_round(round at) const {
  return std::ranges::any_of(nodes_, [&](const auto& n) { return n.second.block->at == at; });
}

std::vector<block_ref> block_tree::path_to(const digest& id) const {
  std::vector<block_ref> path;
  for (auto at = nodes_.find(id); at != nodes_.end(); at = nodes_.find(at->second.block->parent.block))
    path.push_back(at->second.block);
  std::ranges::reverse(path);
  return path;
}

const certificate* block_tree::highest() const {
  const certificate* best = nullptr;
  for (const auto& [id, n] : nodes_)
    if (n.certified && (best == nullptr || n.certified->at > best->at)) best = &*n.certified;
  return best;
}

bool block_tree::lacks_certificate(const digest& id) const {
  const auto found = nodes_.find(id);
  return found != nodes_.end() && !found->second.certified;
}

bool block_tree::add(block_ref b, bool journaled) {
  QUORUMD_INVARIANT(fits(*b), "every block of the tree descends from the root, height by height");
  QUORUMD_INVARIANT(b->is_whole() || holds(b->id), "a member votes for and commits only batches that it holds");
  certify(b->parent);
  const digest id = b->id;
  return nodes_.try_emplace(id, node{std::move(b), std::nullopt, journaled}).second;
}

void block_tree::certify(const certificate& q) {
  if (lacks_certificate(q.block)) nodes_.at(q.block).certified = q;
}

std::vector<block_ref> block_tree::take_unjournaled(const digest& id) {
  std::vector<block_ref> path = path_to(id);
  std::erase_if(path, [&](const block_ref& b) { return std::exchange(nodes_.at(b->id).journaled, true); });
  return path;
}

void block_tree::move_root(const tree_root& r) {
  root_ = r;
  std::vector<node> all;
  for (auto& [id, n] : std::exchange(nodes_, {})) all.push_back(std::move(n));
  std::ranges::sort(all, {}, [](const node& n) { return n.block->height; });
  for (node& n : all) {
    const digest id = n.block->id;
    if (fits(*n.block)) nodes_.emplace(id, std::move(n));
  }
}

certified_path::certified_path(std::span<const block_ref> blocks, const chain_proof& proof)
    : top_(proof.top) {
  for (const block_ref& b : blocks) headers_.push_back(b.get());
  for (const header& h : proof.later) headers_.push_back(&h);
  for (std::size_t at = 0; at < headers_.size(); ++at)
    if (commits_parent(at)) committed_ = std::min(at, blocks.size());
}

bool certified_path::commits_parent(std::size_t at) const {
  return headers_[at]->at.step != 0;
}

chain_proof certified_path::proof_of(std::size_t at) const {
  chain_proof proof;
  do proof.later.push_back(*headers_[++at]);
  while (!commits_parent(at));
  proof.top = at + 1 < headers_.size() ? headers_[at + 1]->parent : top_;
  return proof;
}

} // namespace quorumd::hotstuff
