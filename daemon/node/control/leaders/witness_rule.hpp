#pragma once

#include "consensus/types/ids.hpp"

#include <cstdint>

namespace quorumd::node {

/// Decides when a further group leaves the witnesses to the leader of group 1. A witness gives a majority to either
/// side of a partition, but passes no data on. So a group that commits on the wrong side can never leave it, and no
/// member could serve or back up all keyspaces.
///
/// The leader of group 1 may lack entries of this group. So the rule holds only for a few election timeouts after both
/// groups last had the same leader. Then a group on the wrong side is better than none.
class witness_rule {
 public:
  static constexpr std::uint64_t grace_timeouts = 10;

  struct view {
    node_id self;
    node_id leader;       ///< this group's; 0: unknown
    node_id first_leader; ///< likewise
    bool reaches_witness = true;
    bool has_sole_copy = false; ///< no other voter with data holds all committed entries
  };

  /// Call it in every turn. Times are in ticks.
  [[nodiscard]] bool ignores_witnesses(const view& v, std::uint64_t now, std::uint64_t election_timeout) {
    // Without a witness the right side cannot act, so its time has not begun.
    if (until_ == 0 || !v.reaches_witness || (v.leader && v.leader == v.first_leader && !v.has_sole_copy))
      until_ = now + grace_timeouts * election_timeout;
    return v.first_leader != v.self && now < until_;
  }

 private:
  std::uint64_t until_ = 0;
};

} // namespace quorumd::node
