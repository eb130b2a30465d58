#include "daemon/node/raft/timing/timing_service.hpp"

#include "wire/handshake.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

micros in_micros(coro::duration time) {
  return std::chrono::duration_cast<micros>(time);
}

configured_timers timers_of(const raft::options& o) {
  const micros tick(o.tick_us);
  return {.tick = tick,
          .heartbeat = tick * o.heartbeat_ticks,
          .election_timeout = tick * o.election_ticks,
          .lease = tick * o.lease_ticks};
}

} // namespace

timing_service::timing_service(const turn_context& turn, const timing_options& timing, raft::core& core,
                               const peer_map& peers, wire::peer_sender& transport)
    : turn_(turn)
    , core_(core)
    , peers_(peers)
    , transport_(transport)
    , measures_(timing.mode != client::timing_mode::fixed)
    , tick_(core.settings().tick_us)
    , estimator_(core.self(), timing, timers_of(core.settings()))
    , now_(in_micros(turn.loop.now().time_since_epoch()))
    , patience_(estimator_.patience()) {
  transport.set_patience(leader_, patience_);
}

bool timing_service::measures_with(node_id id) const {
  return measures_ && is_up(peers_, id);
}

void timing_service::turn_begins(coro::duration late) {
  now_ = in_micros(turn_.loop.now().time_since_epoch());
  estimator_.was_late(in_micros(late));
}

void timing_service::stream_began(node_id from, boot_id boot) {
  if (std::exchange(boots_[from], boot) != boot)
    estimator_.restarted(from);
  else
    heard(from);
}

void timing_service::heard(node_id from) {
  if (measures_with(from)) estimator_.heard(now_, from);
}

void timing_service::took(node_id from, const raft::heartbeat& m) {
  if (!measures_with(from) || m.term != core_.hard().term) return;
  follow_core();
  estimator_.promised(from, micros(m.within_us));
}

void timing_service::took(node_id from, const raft::heartbeat_response& m) {
  if (measures_with(from)) estimator_.told_patience(from, micros(m.patience_us));
}

void timing_service::members_changed() {
  if (!measures_) return;
  const configuration& members = core_.members();
  std::vector<node_id> voters = members.voters;
  voters.insert(voters.end(), members.outgoing.begin(), members.outgoing.end());
  estimator_.set_voters(now_, voters);
}

void timing_service::follow_core() {
  const raft::soft_state soft = core_.soft();
  if (measures_) estimator_.follow(now_, soft.leader, soft.term);
}

void timing_service::apply() {
  follow_core();
  const micros before = patience_;
  if (measures_ && estimator_.update(now_)) {
    patience_ = estimator_.patience();
    core_.set_timing(ticks_of(patience_), ticks_of(estimator_.heartbeat()));
  }
  const node_id leader = core_.soft().leader;
  if (std::exchange(leader_, leader) != leader || patience_ != before) transport_.set_patience(leader, patience_);
  if (patience_ != before) turn_.observer.patience_changed(before, report());
}

void timing_service::stamp(std::vector<raft::outgoing>& messages) const {
  for (raft::outgoing& m : messages)
    if (auto* answer = std::get_if<raft::heartbeat_response>(&m.message); answer != nullptr && measures_with(m.to))
      answer->patience_us = static_cast<std::uint32_t>(estimator_.wanted().count());
}

std::uint32_t timing_service::sleep_ticks_max() const {
  return ticks_of(std::clamp(estimator_.sleep_max(), tick_, patience_));
}

} // namespace quorumd::node
