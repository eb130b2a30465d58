#pragma once

#include "consensus/types/ids.hpp"

#include <algorithm>
#include <cstdint>

namespace quorumd::node {

/// Decides when a further group leaves the witnesses to the leader of group 1. A witness gives a majority to either
/// side of a partition, but passes no data on. So a group that commits on the wrong side can never leave it, and no
/// member could serve or back up all keyspaces.
///
/// The leader of group 1 may lack entries of this group. So the rule holds only for a grace period after both groups
/// last had the same leader. Then a group on the wrong side is better than none.
///
/// The right side may need two elections in that period: first in group 1, then in this group. Each takes timeouts and
/// several writes in a row, so the period grows with the time of a write.
class witness_rule {
 public:
  /// The grace period lasts for so many election timeouts, and as many writes.
  static constexpr std::uint64_t grace_timeouts = 10;
  /// A longer write counts as this, so that one stall of the disk cannot leave a group without a leader for minutes.
  static constexpr std::uint64_t write_ticks_most = 200;

  struct view {
    node_id self;
    node_id leader;       ///< this group's; 0: unknown
    node_id first_leader; ///< likewise
    bool reaches_witness = true;
    bool has_sole_copy = false;    ///< no other voter with data holds all committed entries
    std::uint64_t write_ticks = 0; ///< how long a write to this member's log takes
  };

  /// Call it in every turn. Times are in ticks.
  [[nodiscard]] bool ignores_witnesses(const view& v, std::uint64_t now, std::uint64_t election_timeout) {
    // Without a witness the right side cannot act, so its time has not begun.
    if (until_ == 0 || !v.reaches_witness || (v.leader && v.leader == v.first_leader && !v.has_sole_copy)) {
      since_ = now;
      until_ = now + 1;
    }
    // The slowest write of the period counts. An ended period does not resume, because that would depose a leader.
    if (now < until_)
      until_ =
          std::max(until_, since_ + grace_timeouts * (election_timeout + std::min(v.write_ticks, write_ticks_most)));
    return v.first_leader != v.self && now < until_;
  }

 private:
  std::uint64_t since_ = 0;
  std::uint64_t until_ = 0;
};

} // namespace quorumd::node
