#include "consensus/hotstuff/signer.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::hotstuff {

bool signer::is_justified(const header& h, const std::optional<timeout_certificate>& opener) {
  const round parent = h.parent.at;
  if (h.at.view && h.at.step != 0 && parent == round{h.at.view, h.at.step - 1}) return true;
  if (h.at.step != 0) return false;
  if (parent.view >= h.at.view) return false;
  if (h.at.view == view_number(1)) return true;
  return opener && opener->view.next() == h.at.view && parent >= opener->highest();
}

bool signer::is_closed(round at) const {
  return at.view <= state_.timed_out;
}

std::optional<vote> signer::vote_for(const header& h, const std::optional<timeout_certificate>& opener) {
  if (h.epoch() != state_.high.epoch || !is_justified(h, opener) || is_closed(h.at)) return std::nullopt;
  if (h.at <= voted()) return state_.last_vote->block == h.id ? state_.last_vote : std::nullopt;
  saw(h.parent);
  state_.last_vote = vote{h.epoch(), h.at, h.id, notary_.tools().sign(notary_.vote_text(h.epoch(), h.at, h.id))};
  return state_.last_vote;
}

signature signer::time_out(view_number v) {
  state_.timed_out = std::max(state_.timed_out, v);
  return notary_.tools().sign(notary_.timeout_text(state_.high.epoch, v, state_.high.at));
}

void signer::saw(const certificate& q) {
  if (q.epoch == state_.high.epoch && q.at > state_.high.at) state_.high = q;
}

void signer::begin(const committee& c) {
  QUORUMD_INVARIANT(c.epoch > state_.high.epoch, "a member never returns to an epoch");
  state_ = {.high = beginning_of(c), .last_vote = {}, .timed_out = {}};
}

} // namespace quorumd::hotstuff
