#pragma once

#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/members.hpp"
#include "wire/peer_sender.hpp"

#include <string>
#include <vector>

/// Refusals of member_admin that follow from their arguments alone.
namespace quorumd::node {

/// Tells a node that wants to join which command adds it.
[[nodiscard]] std::string not_added_yet(const client::join_request& r, const std::string& cluster_name);

/// Why the change needs --force: it removes or replaces a member that is split from this one. Empty if it does not, or
/// if `streams` is null.
[[nodiscard]] std::string discards_other_history(const client::member_change& c, const roster& members,
                                                 const wire::peer_sender* streams);

/// The names of the voters that a change would leave.
struct voter_census {
  std::vector<std::string> sound;
  std::vector<std::string> lagging; ///< they answer, but store no entries in time
  std::vector<std::string> silent;
};
/// Why they could not commit; empty if they can.
[[nodiscard]] std::string lacks_majority(const voter_census& v);

} // namespace quorumd::node
