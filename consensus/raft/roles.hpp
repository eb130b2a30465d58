#pragma once

#include "consensus/raft/message.hpp"
#include "consensus/raft/quorum.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

namespace quorumd::raft {

// State that a node keeps only while it has a role (paper figure 4, with the thesis' pre-candidate).

struct follower_role {
  node_id leader; ///< leader of the current term; 0: unknown, and then no lease holds
};

struct pre_candidate_role {
  ballot votes; ///< for the term after the current one
};

struct candidate_role {
  ballot votes;
  bool transfer = false; ///< the leader asked this node to campaign
};

/// A read that waits for a quorum to confirm the leader (thesis §6.4).
struct pending_read {
  node_id from; ///< the node that gets the answer; this node for a local read
  read_context context;
  log_index index;         ///< the commit index when the round began
  std::uint64_t round = 0; ///< 0: not begun yet
};

struct leader_role {
  log_index start;         ///< index of the first entry of this leadership
  std::uint64_t since = 0; ///< the tick when this leadership began or the members last changed
  std::uint32_t heartbeat_elapsed = 0;
  std::uint32_t heartbeat_within = 0; ///< the interval when the last periodic heartbeat left; the next one keeps it

  std::uint64_t round = 0; ///< the last quorum round that began
  std::vector<pending_read> reads;
  std::size_t reads_begun = 0; ///< how many of them have begun a round; they come first, in order of their rounds

  node_id transferee; ///< 0: none
  std::uint64_t transfer_since = 0;
  bool transfer_told = false;
  bool lease_given_up = false; ///< another node was told to campaign, and promises do not hold it back

  std::uint64_t end_seen = 0; ///< the tick of the last check for lagging followers; only with witnesses
  log_index end_before;       ///< the log's last index at that tick

  std::vector<node_id> departing;    ///< removed members that may not know of their removal yet
  log_index departed_at;             ///< index of the newest configuration, which they must learn
  std::uint64_t departing_since = 0; ///< the tick when that configuration was committed

  std::size_t uncommitted_bytes = 0; ///< bytes of this leadership's uncommitted entries
};

using any_role = std::variant<follower_role, pre_candidate_role, candidate_role, leader_role>;

} // namespace quorumd::raft
