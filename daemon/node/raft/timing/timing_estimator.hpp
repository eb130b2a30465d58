#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/node/raft/timing/lateness_history.hpp"
#include "daemon/node/raft/timing/patience_controller.hpp"
#include "daemon/node/raft/timing/timing_options.hpp"
#include "daemon/protocol/timing_report.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>

namespace quorumd::node {

/// Derives a node's patience and heartbeat interval from the lateness of the other members. A follower measures the
/// line from its leader, and a leader those from its voters. Each member's line has its own history.
///
/// The class has no clock and does no I/O, so recorded traces can be replayed through it. Times count from any
/// beginning, and never go back. Call update() after the inputs and before the outputs.
class timing_estimator {
 public:
  timing_estimator(node_id self, const timing_options& o, const configured_timers& configured);

  // --- inputs ---
  /// Sets the voters. The lines of all other nodes are forgotten, except that of the leader.
  void set_voters(micros now, std::span<const node_id> voters);
  /// The leader of that term: another member, this node, or 0 if none is known.
  void follow(micros now, node_id leader, term of);
  /// Any message of the member arrived, or its greeting on a new stream.
  void heard(micros now, node_id from);
  /// The member is another process than before, so its silence was real.
  void restarted(node_id member);
  /// A heartbeat of the leader promised the next one within this time. Call heard() first.
  void promised(node_id from, micros within);
  /// A follower named the patience that it wants; 0: none.
  void told_patience(node_id from, micros patience);
  /// This node's own loop ran this much later than it planned.
  void was_late(micros by);
  /// A client's request arrived.
  void asked(micros now);
  /// Returns false if the outputs cannot have changed.
  bool update(micros now);

  // --- outputs, in whole ticks ---
  [[nodiscard]] micros patience() const;
  /// The patience that this follower asks its leader to speak often enough for; 0: none.
  [[nodiscard]] micros wanted() const { return applies() ? controller_.patience() : micros(); }
  /// The interval of this node's heartbeats, if it leads.
  [[nodiscard]] micros heartbeat() const { return heartbeat_; }
  /// A follower must not sleep longer than this, or it could take its own pause for the leader's silence.
  [[nodiscard]] micros sleep_max() const;
  [[nodiscard]] client::timing_report report() const;

 private:
  struct line {
    lateness_history history;
    bool expected = false; ///< the member owes this node a message
    micros heard_at{};
    micros promise{};   ///< it owes the message within this time
    micros own_delay{}; ///< the longest one since heard_at
    micros patience{};  ///< as the member told it
  };
  /// The leader fell silent, and this node gave it up.
  struct alarm {
    node_id leader;
    quorumd::term term;
    micros patience{};
    micros until{}; ///< later news belong to other events
    bool well = false;
    bool replaced = false;
  };

  [[nodiscard]] bool applies() const { return options_.mode == client::timing_mode::measured; }
  [[nodiscard]] bool leads() const { return leader_ == self_; }
  /// The advised patience, with room for the leader's heartbeats.
  [[nodiscard]] micros advised() const;
  [[nodiscard]] micros target_of(const line& l, micros promise) const;
  line& add_line(micros now, node_id id);
  void measure(micros now, node_id from, line& l);
  void judge_alarm(micros now);
  void update_leader(micros now);

  const node_id self_;
  const timing_options options_;
  const configured_timers configured_;
  std::map<node_id, line> lines_;
  patience_controller controller_;
  node_id leader_;
  node_id last_leader_; ///< the newest one that was known
  quorumd::term term_;  ///< that leader's
  micros promise_{};    ///< that leader's; 0: none yet
  micros heartbeat_;
  micros busy_until_{};
  micros update_at_{}; ///< 0: at once
  std::optional<alarm> alarm_;
  std::uint64_t false_elections_ = 0;
};

} // namespace quorumd::node
