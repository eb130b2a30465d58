#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/timing/timing_estimator.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace quorumd::node {

/// Tells the estimator what the group hears, and gives its patience to both clocks that judge a silent leader: the
/// core's timer and the transport's. Belongs to the group's loop.
class timing_service {
 public:
  timing_service(const turn_context& turn, const timing_options& timing, raft::core& core, const peer_map& peers,
                 wire::peer_sender& transport);

  /// The turn begins this much later than it was due.
  void turn_begins(coro::duration late);
  void stream_began(node_id from, boot_id boot);
  /// Call it once for each batch of messages, before the core sees them.
  void heard(node_id from);
  /// Call it after the core has seen a heartbeat, or the answer to one.
  void took(node_id from, const raft::heartbeat& m);
  void took(node_id from, const raft::heartbeat_response& m);
  /// A client's request arrived, here or at a follower.
  void asked() { estimator_.asked(now_); }
  void members_changed();
  /// Gives the core and the transport the current values. Call it before the core counts ticks, and after it may have
  /// changed its role.
  void apply();
  /// Adds this node's patience to its answers to heartbeats.
  void stamp(std::vector<raft::outgoing>& messages) const;

  [[nodiscard]] std::uint32_t patience_ticks() const { return ticks_of(patience_); }
  /// See timing_estimator::sleep_max.
  [[nodiscard]] std::uint32_t sleep_ticks_max() const;
  [[nodiscard]] client::timing_report report() const { return estimator_.report(); }

 private:
  [[nodiscard]] bool measures_with(node_id id) const;
  [[nodiscard]] std::uint32_t ticks_of(micros time) const { return static_cast<std::uint32_t>(time / tick_); }
  void follow_core();

  const turn_context& turn_;
  raft::core& core_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  const bool measures_;
  const micros tick_;
  timing_estimator estimator_;
  std::map<node_id, boot_id> boots_;
  micros now_; ///< when the turn began
  // The values that the core and the transport have.
  node_id leader_;
  micros patience_;
};

} // namespace quorumd::node
