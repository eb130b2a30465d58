#include "daemon/node/raft/timing/timing_estimator.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

constexpr int promises_in_sleep = 3;
constexpr micros promise_most = std::chrono::seconds(10); // the longest heartbeat that can be configured

} // namespace

timing_estimator::timing_estimator(node_id self, const timing_options& o, const configured_timers& configured)
    : self_(self)
    , options_(o)
    , configured_(configured)
    , controller_(o, configured)
    , heartbeat_(configured.heartbeat) {}

timing_estimator::line& timing_estimator::add_line(micros now, node_id id) {
  const auto known = lines_.find(id);
  if (known != lines_.end()) return known->second;
  return lines_.emplace(id, line{.history = lateness_history(now, options_.minute, configured_)}).first->second;
}

void timing_estimator::set_voters(micros now, std::span<const node_id> voters) {
  std::erase_if(lines_, [&](const auto& l) { return l.first != leader_ && std::ranges::count(voters, l.first) == 0; });
  for (const node_id id : voters)
    if (id != self_) add_line(now, id);
  update_at_ = {};
}

void timing_estimator::follow(micros now, node_id leader, term of) {
  if (leader == leader_ && (!leader || of == term_)) return;
  for (auto& [id, l] : lines_) {
    // An orderly change ends the promises. After a silence, the next message tells how long that was.
    l.expected = l.expected && now - l.heard_at >= patience() / 2;
    if (l.expected && id == leader_)
      alarm_ = {.leader = id, .term = term_, .patience = patience(), .until = l.heard_at + controller_.most()};
    if (leader == self_) l.patience = {};
  }
  leader_ = leader;
  update_at_ = {};
  if (!leader) return;
  term_ = of;
  if (leader != self_) add_line(now, leader);
  if (std::exchange(last_leader_, leader) != leader) {
    promise_ = {};
    controller_.begin(now);
  }
  if (alarm_ && of > alarm_->term) alarm_->replaced = true;
  judge_alarm(now);
}

void timing_estimator::heard(micros now, node_id from) {
  const auto found = lines_.find(from);
  if (found == lines_.end()) return;
  line& l = found->second;
  if (l.expected) measure(now, from, l);
  // Followers answer every heartbeat. Their answers may still follow a slower pace than the current one.
  l.promise = leads() ? configured_.heartbeat : promise_;
  l.expected = leads() || (from == leader_ && promise_ != micros::zero());
  l.heard_at = now;
  l.own_delay = {};
}

void timing_estimator::measure(micros now, node_id from, line& l) {
  const micros silence = now - l.heard_at;
  if (silence > controller_.most()) return; // an outage, which no patience may cover
  const micros lateness = std::max(silence - l.promise, micros::zero());
  // The loop notices a pause only when it should wake, so the pause may have begun a sleep earlier.
  const bool own_fault = l.own_delay != micros::zero() && l.own_delay + promises_in_sleep * l.promise >= lateness / 2;
  if (own_fault) return;
  // One cable that is pulled for seconds must not delay the next failover as much. Repeated silences are learned in
  // steps.
  const micros credible = 2 * std::max(controller_.patience(), configured_.election_timeout);
  if (l.history.add(now, {.lateness = std::min(lateness, credible), .silence = silence, .alarm = silence >= advised()}))
    update_at_ = {};
  if (!alarm_ || alarm_->leader != from || alarm_->well) return;
  alarm_->well = true;
  alarm_->until = now + std::max(alarm_->patience, configured_.election_timeout); // an election may be under way
  judge_alarm(now);
}

void timing_estimator::judge_alarm(micros now) {
  if (alarm_ && now > alarm_->until) alarm_.reset();
  if (!alarm_ || !alarm_->well || !alarm_->replaced) return;
  ++false_elections_;
  controller_.double_for_an_hour(now, alarm_->patience);
  alarm_.reset();
  update_at_ = {};
}

void timing_estimator::restarted(node_id member) {
  if (alarm_ && alarm_->leader == member) alarm_.reset();
  const auto found = lines_.find(member);
  if (found == lines_.end()) return;
  found->second.expected = false;
  found->second.patience = {};
  update_at_ = {};
}

void timing_estimator::promised(node_id from, micros within) {
  if (from != leader_ || leads()) return;
  within = std::min(within, promise_most);
  if (std::exchange(promise_, within) != within) update_at_ = {};
  line& l = lines_.at(from);
  l.promise = within;
  l.expected = within != micros::zero();
}

void timing_estimator::told_patience(node_id from, micros patience) {
  const auto found = lines_.find(from);
  if (found != lines_.end() && std::exchange(found->second.patience, patience) != patience) update_at_ = {};
}

void timing_estimator::was_late(micros by) {
  if (by < configured_.tick / 2) return;
  for (auto& [id, l] : lines_) l.own_delay = std::max(l.own_delay, by);
}

void timing_estimator::asked(micros now) {
  if (now >= busy_until_) update_at_ = {};
  busy_until_ = now + options_.minute / 2;
}

micros timing_estimator::target_of(const line& l, micros promise) const {
  const line_features past = l.history.features();
  return promise + past.basis() * options_.policy->margin(past) / 10;
}

bool timing_estimator::update(micros now) {
  if (now < update_at_) return false;
  update_at_ = now + options_.minute / 60;
  for (auto& [id, l] : lines_) l.history.advance(now);
  heartbeat_ = configured_.heartbeat;
  if (leads()) {
    update_leader(now);
  } else if (leader_) {
    // The patience cannot fall while the leader promises nothing.
    const micros floor = promise_ == micros::zero() ? configured_.election_timeout : micros::zero();
    controller_.aim(now, std::max(floor, target_of(lines_.at(leader_), promise_)), client::patience_reason::late);
  }
  return true;
}

/// A leader that steps down before its followers miss it causes an election. Stepping down sooner than configured gains
/// nothing, because the followers do not wait for that.
void timing_estimator::update_leader(micros now) {
  micros target = configured_.election_timeout;
  micros least = micros::max();
  for (const auto& [id, l] : lines_) {
    target = std::max({target, l.patience, target_of(l, configured_.heartbeat)});
    if (l.patience != micros::zero()) least = std::min(least, l.patience);
  }
  controller_.aim(now, target, client::patience_reason::followers);
  // Without clients, nobody gains from a quick failover, and an idle node should sleep.
  if (now >= busy_until_) least = std::max(least, configured_.election_timeout);
  const micros often_enough = least / heartbeats_in_patience / configured_.tick * configured_.tick;
  heartbeat_ = std::clamp(often_enough, configured_.tick, configured_.heartbeat);
}

micros timing_estimator::advised() const {
  const micros room = heartbeats_in_patience * promise_;
  return std::max(controller_.patience(), (room + configured_.tick - micros(1)) / configured_.tick * configured_.tick);
}

micros timing_estimator::patience() const {
  return applies() ? advised() : configured_.election_timeout;
}

micros timing_estimator::sleep_max() const {
  return promise_ == micros::zero() || !leader_ ? micros::max() : promises_in_sleep * promise_;
}

client::timing_report timing_estimator::report() const {
  client::timing_report r{.mode = options_.mode,
                          .patience = patience(),
                          .heartbeat = leads() ? heartbeat_ : promise_,
                          .configured = configured_.election_timeout,
                          .advised = controller_.patience(),
                          .false_elections = false_elections_};
  if (applies()) r.reason = r.patience > r.advised ? client::patience_reason::idle : controller_.reason();
  if (const auto l = lines_.find(last_leader_); l != lines_.end()) r.line = l->second.history.report();
  return r;
}

} // namespace quorumd::node
