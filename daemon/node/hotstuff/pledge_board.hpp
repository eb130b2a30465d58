#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/core_driver.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/side_messages.hpp"

#include <map>
#include <vector>

namespace quorumd::node {

/// While new weights are due, tells the other members that this one can vote, and knows which of them have just said
/// so. Pledges travel beside the batches, because large writes would delay them. Belongs to the group's loop.
class pledge_board {
 public:
  pledge_board(const turn_context& turn, node_id self, const hotstuff::crypto& keys, storage::wal& wal,
               peer_lanes& lanes, core_driver& driver, const cluster_clock& clock)
      : turn_(turn)
      , self_(self)
      , keys_(keys)
      , wal_(wal)
      , lanes_(lanes)
      , driver_(driver)
      , clock_(clock) {}

  /// Call it after the core's output, and at due().
  void proceed();
  [[nodiscard]] coro::time_point due() const;
  void take(node_id from, pledge_message m);
  void stream_lost(node_id member) { heard_.erase(member); }

  /// The pledges of the last seconds for the change that is due. Only if there is a core.
  [[nodiscard]] std::vector<ledger::pledge> fresh() const;

 private:
  struct heard_pledge {
    pledge_message said;
    coro::time_point at;
  };

  void pledge();
  [[nodiscard]] bool can_vote() const;
  /// Whether its pledges arrive. An open stream proves less, because it outlasts a silent link by two timeouts.
  [[nodiscard]] bool hears(node_id member) const;

  const turn_context& turn_;
  const node_id self_;
  const hotstuff::crypto& keys_;
  storage::wal& wal_;
  peer_lanes& lanes_;
  core_driver& driver_;
  const cluster_clock& clock_;
  std::map<node_id, heard_pledge> heard_; ///< with this member's own
  hotstuff::block_height tried_for_;
  coro::time_point tried_at_; ///< each pledge follows a write of the journal
  bool awaits_disk_ = false;
};

} // namespace quorumd::node
