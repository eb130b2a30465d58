#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"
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
  /// `now` has the members before the change. A member that has no row in `rows` counts as sound.
  voters_after(const client::members_reply& now, const client::member_change& c,
               std::span<const client::status_row> rows = {});

  /// Whether the sound voters are a majority.
  [[nodiscard]] bool has_majority() const { return 2 * unsound_.size() < names_.size(); }
  /// How many of the sound voters may fail at the same time.
  [[nodiscard]] std::size_t failures_survived() const {
    return has_majority() ? (names_.size() - 1) / 2 - unsound_.size() : 0;
  }
  /// `1 voter is left (n3): the cluster survives no failure`
  [[nodiscard]] std::string text() const;
  /// The same as a JSON object, with a line end.
  [[nodiscard]] std::string json() const;

 private:
  std::vector<std::string> names_;
  std::vector<std::string> unsound_; ///< those of them that are down, or cannot help to commit
};

/// Whether the leader would make the promotion, by the status of the members.
[[nodiscard]] result<void> check_promotion(const client::member_change& c, std::span<const client::status_row> rows);

/// Whether the change removes votes.
[[nodiscard]] bool takes_votes(client::member_action a);

} // namespace quorumd::cli
