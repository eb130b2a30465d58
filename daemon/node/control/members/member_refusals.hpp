#pragma once

#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/error_detail.hpp"
#include "daemon/protocol/members.hpp"
#include "wire/peer_sender.hpp"
#include "wire/request_error.hpp"

#include <optional>
#include <string>
#include <vector>

/// Refusals of member_admin that follow from their arguments alone.
namespace quorumd::node {

/// The leader's answer to a change of the members that it does not make.
struct change_refusal {
  std::string text;
  wire::request_errc error = wire::request_errc::invalid;
  client::error_detail detail = client::error_detail::none;
};

/// Tells a node that wants to join which command adds it.
[[nodiscard]] std::string not_added_yet(const client::join_request& r, const std::string& cluster_name);

/// The change needs --force if it removes or replaces a member that is split from this one. `streams` may be null.
[[nodiscard]] std::optional<change_refusal>
discards_other_history(const client::member_change& c, const roster& members, const wire::peer_sender* streams);

/// The names of the voters that a change would leave.
struct voter_census {
  std::vector<std::string> sound;
  std::vector<std::string> lagging; ///< they answer, but store no entries in time
  std::vector<std::string> silent;
};
/// Nothing if they can commit.
[[nodiscard]] std::optional<change_refusal> lacks_majority(const voter_census& v);

} // namespace quorumd::node
