#pragma once

#include "daemon/node/raft/timing/timing_options.hpp"
#include "daemon/protocol/timing_report.hpp"

namespace quorumd::node {

/// Moves the patience towards the value that the measurements ask for. It rises at once, falls by a tenth a minute, and
/// stays within its bounds.
class patience_controller {
 public:
  patience_controller(const timing_options& o, const configured_timers& configured);

  /// Starts from the configured value, for another leader.
  void begin(micros now);
  /// `why` is the reason to report if the patience rises.
  void aim(micros now, micros target, client::patience_reason why);
  /// A leader was replaced after this much silence, although it was well. The patience stays at twice that time or
  /// more for an hour, with every leader.
  void double_for_an_hour(micros now, micros patience);

  /// A whole number of ticks.
  [[nodiscard]] micros patience() const { return (value_ + tick_ - micros(1)) / tick_ * tick_; }
  [[nodiscard]] client::patience_reason reason() const { return reason_; }
  [[nodiscard]] micros most() const { return most_; }

 private:
  void move(micros now, micros to, client::patience_reason why);

  micros minute_;
  micros tick_;
  micros configured_;
  micros least_;
  micros most_;
  micros value_;
  client::patience_reason reason_ = client::patience_reason::configured;
  micros moved_at_{};
  micros doubled_{};
  micros doubled_until_{};
};

} // namespace quorumd::node
