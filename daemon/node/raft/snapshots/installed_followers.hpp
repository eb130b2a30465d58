#pragma once

#include "consensus/raft/core.hpp"
#include "coro/loop.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace quorumd::node {

/// As leader: the followers that got a snapshot and do not follow the log yet. The log after their snapshots is kept,
/// because otherwise they would need another one at once. It is kept until the follower has everything that the log
/// held when its transfer ended, and is past the newest snapshot, or has made no progress for 20 s. Belongs to the
/// group's loop.
class installed_followers {
 public:
  installed_followers(coro::loop& loop, const raft::core& core, const snapshot_taker& taker)
      : loop_(loop)
      , core_(core)
      , taker_(taker) {}

  /// The follower has a snapshot up to that index, or a later one.
  void installed(node_id id, log_index index);
  /// A transfer to the member begins, which itself keeps the log.
  void sending(node_id id);
  /// This node no longer leads.
  void clear() { followers_.clear(); }
  /// Forgets followers that have caught up, make no progress, or are no members any more; called a few times a second.
  void maintain();
  /// See snapshot_holders.
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const;
  /// How many snapshot intervals of log may be kept for followers: 2, and twice as many for each time that a follower
  /// needed another snapshot; at most 16.
  [[nodiscard]] std::uint64_t intervals() const;

 private:
  struct follower {
    log_index has;
    log_index target;
    coro::time_point moved;
    bool sent_another = false;
    std::uint64_t in_vain = 0; ///< snapshots after which it needed another one
  };
  [[nodiscard]] bool over(follower& f, const raft::peer_progress& p) const;

  coro::loop& loop_;
  const raft::core& core_;
  const snapshot_taker& taker_;
  std::map<node_id, follower> followers_;
};

} // namespace quorumd::node
