#include "consensus/hotstuff/chain_state.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace quorumd::hotstuff {
namespace {

/// Certified blocks follow in the same answer only up to this size, so that the answer fits into a frame.
constexpr std::size_t with_certified_bytes = 4 * answer_bytes;

} // namespace

chain_state::chain_state(application& app, anchor from, std::vector<block_ref> journaled)
    : app_(app)
    , members_(std::move(from.members))
    , tree_(from.root) {
  std::ranges::stable_sort(journaled, {}, [](const block_ref& b) { return b->height; });
  for (block_ref& b : journaled)
    if (b->epoch() == members_.epoch && tree_.fits(*b)) tree_.add(std::move(b), true);
}

void chain_state::commit(const digest& block, const chain_proof& proof, std::vector<committed_block>& out) {
  QUORUMD_INVARIANT((proof.later.empty() ? proof.top : proof.later.front().parent).block == block,
                    "a proof commits only the branch that it certifies");
  const std::vector<block_ref> blocks = tree_.path_to(block);
  const certified_path path(blocks, proof);
  if (path.committed() == 0) return;
  std::optional<committee> next;
  tree_root root = tree_.root();
  for (std::size_t at = 0; at < path.committed() && !next; ++at) {
    const hotstuff::block& b = *blocks[at];
    QUORUMD_INVARIANT(b.epoch() == members_.epoch, "a committee commits only blocks of its own epoch");
    QUORUMD_INVARIANT(b.parent.block == root.id, "a committed block is the child of the last committed one");
    if (auto ends = app_.commit(b)) next = std::move(ends);
    const bool proves = next || at + 1 == path.committed() || path.has_short_proof(at);
    out.push_back({blocks[at], proves ? std::optional(path.proof_of(at)) : std::nullopt});
    root = {b.id, b.height, next ? round() : b.at};
  }
  jump_to({next ? std::move(*next) : members_, root});
}

void chain_state::jump_to(anchor a) {
  QUORUMD_INVARIANT(a.root.height > tree_.root().height && a.members.epoch >= members_.epoch,
                    "the committed chain only grows");
  if (a.members.epoch != members_.epoch) tree_.clear();
  members_ = std::move(a.members);
  tree_.move_root(a.root);
}

bool chain_state::is_linked(const chain& c) const {
  const header* last = nullptr;
  const auto follows = [&](const header& h) {
    const header* const before = std::exchange(last, &h);
    if (h.epoch() != c.proof.top.epoch || !h.at.view) return false;
    if (before == nullptr) return tree_.fits(h) || !tree_.holds(h.parent.block);
    return h.parent.block == before->id && h.height == before->height.next();
  };
  return std::ranges::all_of(c.blocks, [&](const block_ref& b) { return follows(*b); }) &&
         std::ranges::all_of(c.proof.later, follows) && c.proof.top.block == last->id && c.proof.top.at.view;
}

bool chain_state::add(const chain& c) {
  bool grew = false;
  for (const block_ref& b : c.blocks)
    if (tree_.fits(*b)) grew = tree_.add(b) || grew;
  tree_.certify(c.proof.later.empty() ? c.proof.top : c.proof.later.front().parent);
  return grew;
}

answer chain_state::answer_with(block_height after, std::span<const committed_block> logged) const {
  answer a;
  std::size_t proven = 0; // so many blocks end with a proof
  std::size_t sum = 0;
  for (std::size_t at = 0; at < logged.size() && logged[at].block->epoch() == logged[0].block->epoch(); ++at) {
    if (proven != 0 && sum + logged[at].block->size() > answer_bytes) break;
    sum += logged[at].block->size();
    if (logged[at].proof) proven = at + 1;
  }
  if (proven != 0) {
    chain& c = a.chains.emplace_back(chain{{}, *logged[proven - 1].proof});
    for (const committed_block& each : logged.first(proven)) c.blocks.push_back(each.block);
  }
  const certificate* const top = tree_.highest();
  if (top != nullptr && after + proven >= tree_.root().height && sum <= with_certified_bytes)
    a.chains.push_back({tree_.path_to(top->block), {{}, *top}});
  return a;
}

} // namespace quorumd::hotstuff
