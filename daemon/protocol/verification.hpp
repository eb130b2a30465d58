#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>
#include <vector>

namespace quorumd::client {

/// The result of comparing the state hashes of a cluster's members.
struct verification {
  log_index at; ///< the highest index at which most of the members that answered can be compared; 0: none
  /// Names of the members whose state equals the majority's (of voters with data). Without a majority: the compared
  /// members, if all of them are equal.
  std::vector<std::string> same;
  /// Names of the members whose state differs; all compared members if no majority agrees.
  std::vector<std::string> differ;
  std::vector<std::string> missing; ///< names of the members that did not answer or cannot be compared at this index
  bool majority = false; ///< `same` has a majority of all voters with data, including those that did not answer
  /// If some differ: the last mark at which all were equal, and the first at which they are not, as far back as their
  /// marks go. Index 0: none.
  state_mark equal;
  state_mark unequal;
  std::size_t group = 0; ///< the Raft group that the rest is about; 0: the cluster has only one

  /// Whether all members were compared and are equal.
  [[nodiscard]] bool whole() const { return at && differ.empty() && missing.empty(); }
};

/// Compares the rows of one answer. Ignores witnesses, which hold no data. Learners are judged by the voters and do not
/// count for the majority, because one may never have started.
[[nodiscard]] verification verify(std::span<const status_row> rows);
/// Compares each Raft group, and returns the worst result.
[[nodiscard]] verification verify_all_groups(std::span<const status_row> rows);
/// The highest number of Raft groups that a row reports.
[[nodiscard]] std::size_t groups_in(std::span<const status_row> rows);

} // namespace quorumd::client
