#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/members/apply_lag.hpp"
#include "daemon/node/raft/members/hand_over.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_message.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::node {

/// Keeps the leadership away from members that lag in applying their log, because such a leader answers nothing.
///
/// Each member tells the others whether it lags (peer_state::lags), so that no transfer chooses it. It still campaigns,
/// because it may have the only complete log. If it wins, it hands over to a member that does not lag. Belongs to the
/// group's loop.
class lagging_members {
 public:
  lagging_members(const turn_context& turn, raft::core& core, const raft::soft_state& soft, peer_map& peers,
                  wire::peer_sender& transport, const apply_queues& stores, const applier& state);

  /// Call it after the turn's entries were applied.
  void end_turn();
  /// A member has connected, and knows nothing of this one's lag.
  void stream_began() { must_repeat_ = true; }
  /// False if the query is no notice of a lag.
  [[nodiscard]] bool take(node_id from, const wire::status_query& m) const;

  /// Whether this member lags.
  [[nodiscard]] bool lags() const { return own_.lags(); }
  /// Whether this leader lags and expects a successor, which will answer new writes sooner.
  [[nodiscard]] bool awaits_successor() const { return awaits_successor_; }

 private:
  /// A notice is a status query with a fixed id.
  [[nodiscard]] std::uint64_t notice_id(bool lagging) const;
  void tell_others() const;
  [[nodiscard]] bool seek_successor();

  const turn_context& turn_;
  raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  wire::peer_sender& transport_;
  const apply_queues& stores_;
  apply_lag own_;
  bool must_repeat_ = false;
  term term_; ///< in the last turn

  // As leader.
  log_index inherited_; ///< the end of the log when this member was elected
  std::optional<hand_over> successors_;
  node_id asked_;
  bool awaits_successor_ = false;
};

} // namespace quorumd::node
