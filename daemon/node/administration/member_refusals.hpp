#pragma once

#include "daemon/client/members.hpp"
#include "daemon/node/members/roster.hpp"
#include "wire/peer_sender.hpp"

#include <string>

/// Refusals of member_admin that do not depend on the log's progress.
namespace quorumd::node {

/// Tells a node that wants to join which command adds it.
[[nodiscard]] std::string not_added_yet(const client::join_request& r, const std::string& cluster_name);

/// Why the change needs --force: it removes or replaces a member that is split from this one. Empty if it does not, or
/// if `streams` is null.
[[nodiscard]] std::string discards_other_history(const client::member_change& c, const roster& members,
                                                 const wire::peer_sender* streams);

} // namespace quorumd::node
