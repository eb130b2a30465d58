#include "daemon/node/raft/members/lagging_members.hpp"

#include <span>
#include <utility>

namespace quorumd::node {

lagging_members::lagging_members(const turn_context& turn, raft::core& core, const raft::soft_state& soft,
                                 peer_map& peers, wire::peer_sender& transport, const apply_queues& stores,
                                 const applier& state)
    : turn_(turn)
    , core_(core)
    , soft_(soft)
    , peers_(peers)
    , transport_(transport)
    , stores_(stores)
    , own_(turn.loop.now(), core.commit(), state.applied()) {}

void lagging_members::end_turn() {
  const log_index applied = stores_.applied();
  const bool lagged = own_.lags();
  own_.look(turn_.stages.turn(), core_.commit(), applied);
  // A further group drops the notices that come before its start, so each term repeats them.
  const bool is_new_term = std::exchange(term_, soft_.term) != soft_.term;
  const bool repeats = std::exchange(must_repeat_, false) || is_new_term;
  if (own_.lags() != lagged || (own_.lags() && repeats)) tell_others();

  if (is_new_term || !soft_.leads()) successors_.reset();
  if (soft_.leads() && !successors_) {
    successors_.emplace(turn_.clock.tick() * core_.settings().election_ticks);
    inherited_ = core_.last_index();
    asked_ = {};
  }
  // A leader that lags only by its own entries stays, because the same load would slow any other down.
  awaits_successor_ = soft_.leads() && own_.lags() && applied < inherited_ && seek_successor();
}

bool lagging_members::seek_successor() {
  if (turn_.admitted.is_closed()) return false; // it hands over to any member
  if (!soft_.serving) return true;              // it has not heard the others yet
  const node_id to = successors_->next(
      turn_.loop.now(), [this](std::span<const node_id> except) { return fit_successor(core_, peers_, except); });
  if (std::exchange(asked_, to) != to && to && core_.transfer_leadership(to)) {
    turn_.observer.handing_over(to, "this member is still applying its log");
    turn_.wake.set();
  }
  return bool(to);
}

std::uint64_t lagging_members::notice_id(bool lagging) const {
  return wire::first_id_of(core_.group()) + (std::uint64_t{1} << 55U) + (lagging ? 1 : 0);
}

void lagging_members::tell_others() const {
  for (const auto& [id, p] : peers_)
    if (p.up && !p.refused)
      transport_.send(id, wire::status_query{.id = notice_id(own_.lags()), .group = core_.group()});
}

bool lagging_members::take(node_id from, const wire::status_query& m) const {
  if (m.id != notice_id(true) && m.id != notice_id(false)) return false;
  peers_[from].lags = m.id == notice_id(true);
  return true;
}

} // namespace quorumd::node
