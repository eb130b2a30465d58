#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace quorumd::health {

/// Whether two members have no connection to each other, although both answer.
[[nodiscard]] bool are_partitioned(const client::status_row& a, const client::status_row& b);
/// A commit that needed this member's disk would take longer than clients wait by default.
[[nodiscard]] bool has_backlog(const client::status_row& r);

/// Tells from the members' status who leads one Raft group, and who keeps up with it. The rows must outlive it.
class group_progress {
 public:
  /// The first group has number 1.
  group_progress(std::span<const client::status_row> rows, std::size_t number);
  [[nodiscard]] static std::vector<group_progress> of_all(std::span<const client::status_row> rows);

  /// The member that says that it leads, in the highest term; null if none does.
  [[nodiscard]] const client::status_row* leader() const { return leader_; }
  /// Whether the member reaches the leader, but lacks entries that committed seconds ago.
  [[nodiscard]] bool lags(const client::status_row& r) const;
  /// Whether too few voters can acknowledge a write in time.
  [[nodiscard]] bool stalls() const;

 private:
  [[nodiscard]] bool reports(const client::status_row& r) const;
  [[nodiscard]] bool is_cut_off(const client::status_row& r) const;

  std::span<const client::status_row> rows_;
  std::size_t number_;
  const client::status_row* leader_ = nullptr;
  log_index earlier_commit_; ///< the highest of all members, because one that has just started knows little
};

} // namespace quorumd::health
