#include "tests/sim/hotstuff/rogue_leader.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "tests/sim/hotstuff/false_batches.hpp"

#include "consensus/hotstuff/block_outline.hpp"
#include <algorithm>
#include <variant>

namespace quorumd::sim {

bool rogue_leader::holds(hotstuff::epoch_number e, hotstuff::view_number v) const {
  return blocks_left_ != 0 && e == members_.epoch && v == view_;
}

bool rogue_leader::suppresses(const hotstuff::message& m) {
  if (const auto* t = std::get_if<hotstuff::timeout>(&m)) return holds(t->shown.high.epoch, t->shown.view());
  const auto* p = std::get_if<hotstuff::proposal>(&m);
  if (p == nullptr) return false;
  const bool is_new = std::exchange(considered_, p->block->id) != p->block->id;
  if (is_new && !holds(p->block->epoch(), p->block->at.view)) consider(*p);
  return holds(p->block->epoch(), p->block->at.view);
}

void rogue_leader::consider(const hotstuff::proposal& p) {
  const node::core_driver* const driver = driver_of(context_.host);
  if (driver == nullptr || driver->core()->members().epoch != p.block->epoch()) return;
  const bool censors = context_.tells(lie::censor, 100);
  if (!censors && !context_.tells(lie::equivocate, 100) && !context_.tells(lie::replay, 100) &&
      !context_.tells(lie::forbidden_command, 30) && !context_.tells(lie::foreign_origin, 30))
    return;
  members_ = driver->core()->members();
  view_ = p.block->at.view;
  censored_ = censors ? context_.victim().id() : node_id();
  blocks_left_ = censors ? UINT64_MAX : context_.random.between(2, 30);
  const std::vector<hotstuff::block_ref> whole = driver->core()->chain().tree().path_to(p.block->id);
  waiting_ = (whole.empty() ? p.block : whole.back())->batches;
  context_.host.note(censors ? "censors " + context_.plan.find(censored_)->name() : "the liar makes its own blocks");
  propose(p.block->at, p.block->height, p.block->parent, p.opener);
}

void rogue_leader::twist(std::vector<hotstuff::batch_ref>& batches, const node::core_driver& driver) {
  if (!proposed_.empty() && context_.tells(lie::replay, 400))
    batches.push_back(context_.random.coin() ? proposed_.back() : context_.one_of(proposed_));
  if (context_.tells(lie::replay, 100)) std::ranges::reverse(batches);
  if (const auto forged = context_.random.per_mille(200) ? forge_batch(context_, driver) : nullptr)
    batches.push_back(forged);
}

void rogue_leader::propose(hotstuff::round at, hotstuff::block_height height, const hotstuff::certificate& parent,
                           const std::optional<hotstuff::timeout_certificate>& opener) {
  const node::core_driver* const driver = driver_of(context_.host);
  if (driver == nullptr) return;
  const hotstuff::notary& notary = driver->core()->signatures();
  std::vector<hotstuff::batch_ref> batches;
  if (at.step != 0) batches.swap(waiting_);
  std::erase_if(batches, [this](const hotstuff::batch_ref& b) { return b->origin == censored_; });
  batches.resize(std::min(batches.size(), hotstuff::block_batches_max / 2));
  empty_blocks_ = batches.empty() ? empty_blocks_ + 1 : 0;
  proposed_.insert(proposed_.end(), batches.begin(), batches.end());
  while (proposed_.size() > 16) proposed_.pop_front();
  if (at.step != 0 && !censored_) twist(batches, *driver);

  height_ = height;
  high_.reset();
  ballots_ = {{hotstuff::make_block(notary.tools(), at, height, parent, batches)}};
  if (!batches.empty() && !censored_ && context_.tells(lie::equivocate, 400)) {
    batches.pop_back();
    ballots_.push_back({hotstuff::make_block(notary.tools(), at, height, parent, batches)});
  }
  const auto is_named = [this](const hotstuff::batch&) { return members_.names_batches && context_.random.coin(); };
  for (const hotstuff::seat& s : members_.seats) {
    const std::size_t first = context_.random.below(ballots_.size());
    const std::size_t count = context_.random.between(1, ballots_.size());
    for (std::size_t n = first; n != first + count; ++n)
      context_.send(s.id, hotstuff::encode(
                              hotstuff::proposal{outline_of(*ballots_[n % ballots_.size()].block, is_named), opener}));
  }
  const auto own_seat = static_cast<std::uint8_t>(*members_.seat_of(context_.self.id()));
  for (ballot& b : ballots_) {
    const hotstuff::vote v{members_.epoch, at, b.block->id,
                           notary.tools().sign(notary.vote_text(members_.epoch, at, b.block->id))};
    b.votes[own_seat] = v.value;
    if (ballots_.size() > 1) context_.spread(hotstuff::encode(v), 300);
  }
}

void rogue_leader::take(node_id from, const hotstuff::vote& v) {
  const auto b = std::ranges::find(ballots_, v.block, [](const ballot& each) { return each.block->id; });
  if (b == ballots_.end()) return;
  b->votes[static_cast<std::uint8_t>(*members_.seat_of(from))] = v.value;
  hotstuff::certificate q{v.epoch, v.at, v.block, {}};
  hotstuff::seat_set voters;
  for (const auto& [seat, value] : b->votes) {
    voters.set(seat);
    q.votes.push_back({seat, value});
  }
  if (!members_.is_quorum(voters)) return;
  ballots_.clear();
  high_ = q;
  proceed();
}

void rogue_leader::take(node_id from, const hotstuff::batch_request& r) {
  if (ballots_.empty() || context_.tells(lie::withhold_batches, 300)) return;
  for (const hotstuff::batch_ref& b : ballots_.front().block->batches)
    if (std::ranges::count(r.ids, b->id) != 0) context_.send(from, hotstuff::encode(b));
}

void rogue_leader::take(const hotstuff::batch_ref& b) {
  if (blocks_left_ == 0 || b->origin == censored_ || waiting_.size() >= hotstuff::block_batches_max) return;
  waiting_.push_back(b);
  proceed();
}

/// The last certificate reaches only some members, so that they commit a block which the others do not know of.
void rogue_leader::proceed() {
  if (!high_ || blocks_left_ == 0) return;
  const hotstuff::certificate q = *high_;
  const hotstuff::bytes news = hotstuff::encode(hotstuff::news{{q, std::nullopt}, {}});
  if (waiting_.empty() && empty_blocks_ > 1) return context_.spread(news);
  if (--blocks_left_ == 0) return context_.spread(news, 400);
  propose({view_, q.at.step + 1}, height_.next(), q, std::nullopt);
}

} // namespace quorumd::sim
