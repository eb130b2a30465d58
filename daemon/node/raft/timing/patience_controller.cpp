#include "daemon/node/raft/timing/patience_controller.hpp"

#include <algorithm>

namespace quorumd::node {

patience_controller::patience_controller(const timing_options& o, const configured_timers& configured)
    : minute_(o.minute)
    , tick_(configured.tick)
    , configured_(configured.election_timeout)
    , least_(std::min(std::max({o.least, configured.lease, heartbeats_in_patience * tick_}), configured_))
    , most_(std::max(o.most / tick_ * tick_, configured_))
    , value_(configured_) {}

void patience_controller::begin(micros now) {
  value_ = configured_;
  reason_ = client::patience_reason::configured;
  moved_at_ = now;
  aim(now, configured_, reason_);
}

void patience_controller::aim(micros now, micros target, client::patience_reason why) {
  if (now < doubled_until_ && doubled_ > target) {
    target = doubled_;
    why = client::patience_reason::false_election;
  }
  target = std::clamp(target, least_, most_);
  if (target >= value_)
    move(now, target, why);
  else if (now - moved_at_ >= minute_)
    move(now, std::max(target, value_ * 9 / 10), client::patience_reason::calm);
}

void patience_controller::double_for_an_hour(micros now, micros patience) {
  doubled_ = std::max(now < doubled_until_ ? doubled_ : micros(), 2 * patience);
  doubled_until_ = now + 60 * minute_;
  if (doubled_ > value_) aim(now, doubled_, client::patience_reason::false_election);
}

void patience_controller::move(micros now, micros to, client::patience_reason why) {
  const micros before = patience();
  value_ = to;
  moved_at_ = now;
  if (patience() != before) reason_ = why;
}

} // namespace quorumd::node
