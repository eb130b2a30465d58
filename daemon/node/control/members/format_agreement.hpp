#pragma once

#include "daemon/health/board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "wire/handshake.hpp"

#include <string>

namespace quorumd::node {

/// Follows the members' support of packed snapshots, and tells the node's snapshot_format_choice. Belongs to the first
/// group's loop.
class format_agreement {
 public:
  format_agreement(const wire::local_identity& self, const peer_map& peers, memory_budget& budget)
      : self_(self)
      , peers_(peers)
      , budget_(budget) {}

  /// Called a few times a second.
  void maintain(const roster& members, health::board& conditions);

 private:
  const wire::local_identity& self_;
  const peer_map& peers_;
  memory_budget& budget_;
  std::string overruled_; ///< the member that needs plain snapshots and does not get them; empty: none
};

} // namespace quorumd::node
