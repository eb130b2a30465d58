#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/snapshots/installed_followers.hpp"
#include "daemon/node/raft/snapshots/snapshot_sender.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace quorumd::node {

/// As leader: orders a follower that keeps up to send its snapshot to the member that needs one. So a join costs the
/// leader nothing. If no follower can, or one has failed, the leader sends its own. Belongs to the group's loop.
class snapshot_delegation {
 public:
  snapshot_delegation(const turn_context& turn, const snapshot_transfer_options& transfer_options, raft::core& core,
                      const peer_map& peers, wire::peer_sender& transport, snapshot_sender& own,
                      installed_followers& installed)
      : turn_(turn)
      , transfer_options_(transfer_options)
      , core_(core)
      , peers_(peers)
      , transport_(transport)
      , own_(own)
      , installed_(installed) {}

  /// The member needs a snapshot.
  void start(node_id to, quorumd::term term);
  void take(node_id from, const wire::snapshot_report& report);
  void peer_lost(node_id peer);
  /// This node no longer leads.
  void stop_all();
  /// Gives up orders whose follower is silent; called a few times a second.
  void maintain();
  /// See snapshot_holders.
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const;

 private:
  struct order {
    std::uint64_t number = 0;
    node_id by;
    log_index pinned;
    coro::time_point heard;
  };
  [[nodiscard]] node_id choose(node_id to) const;
  [[nodiscard]] bool is_connected(node_id id) const;
  void end(node_id to, const std::string& why);

  const turn_context& turn_;
  const snapshot_transfer_options& transfer_options_;
  raft::core& core_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  snapshot_sender& own_;
  installed_followers& installed_;
  std::map<node_id, order> orders_;         ///< by the member that needs the snapshot
  std::map<node_id, node_id> disappointed_; ///< by the same: the follower that failed last
  std::uint64_t next_number_ = 1;
};

} // namespace quorumd::node
