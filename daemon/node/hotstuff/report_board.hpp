#pragma once

#include "daemon/node/hotstuff/side_messages.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {

/// A snapshot that at least one correct member has taken.
struct vouched_snapshot {
  snapshot_summary summary;
  std::vector<std::pair<node_id, std::uint64_t>> sources; ///< with the size of each file
};

/// The latest report of each member. It believes only what more than a third of the weight report alike.
class report_board {
 public:
  enum class verdict : std::uint8_t { unknown, sound, corrupt };

  void take(node_id from, member_report r) { reports_.insert_or_assign(from, std::move(r)); }
  void forget(node_id id) { reports_.erase(id); }

  /// The newest snapshot of members whose logs no longer have the block `needed`. They must hold more than a third in
  /// one row, which proves that one of them is correct. The members that have committed those blocks may have no weight
  /// in the other rows. Its height is at least `least`.
  [[nodiscard]] std::optional<vouched_snapshot> vouched(const ledger::charter& c, hotstuff::block_height needed,
                                                        hotstuff::block_height least = {}) const;
  /// The members that offer a snapshot which is known to be true.
  [[nodiscard]] vouched_snapshot sources_of(const snapshot_summary& s) const;
  /// Compares this member's hashes and snapshot with those of the others.
  [[nodiscard]] verdict judge(const hotstuff::committee& c, const std::deque<block_mark>& own_marks,
                              const std::optional<kept_snapshot>& own_snapshot) const;

 private:
  template <class Says>
  [[nodiscard]] bool has_correct(const hotstuff::committee& c, const Says& says) const;

  std::map<node_id, member_report> reports_;
};

} // namespace quorumd::node
