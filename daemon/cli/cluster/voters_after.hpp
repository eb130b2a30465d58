#pragma once

#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/members.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace quorumd::cli {

/// The voters of a cluster after a change of its members.
class voters_after {
 public:
  /// `now` has the members before the change.
  voters_after(const client::members_reply& now, const client::member_change& c);

  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
  /// How many of the voters may fail at the same time.
  [[nodiscard]] std::size_t failures_survived() const { return names_.empty() ? 0 : (names_.size() - 1) / 2; }
  /// `1 voter is left (n3): the cluster survives no failure`
  [[nodiscard]] std::string text() const;
  /// The same as a JSON object, with a line end.
  [[nodiscard]] std::string json() const;

 private:
  std::vector<std::string> names_;
};

/// Why the leader would refuse the promotion, by the status of the members; empty if it would not.
[[nodiscard]] std::string why_not_promoted(const client::member_change& c, std::span<const client::status_row> rows);

/// Whether the change removes votes.
[[nodiscard]] bool takes_votes(client::member_action a);

} // namespace quorumd::cli
