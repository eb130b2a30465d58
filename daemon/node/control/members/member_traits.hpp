#pragma once

#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/control/members/member_refusals.hpp"
#include "daemon/protocol/members.hpp"

#include <optional>
#include <string>

namespace quorumd::node {

/// Sets a member's priority, its timetable, and whether it is a witness, as far as the request names them.
[[nodiscard]] std::optional<change_refusal> set_traits(client::member_action action, const client::member_spec& asked,
                                                       member_record& record);
/// Gives the member its address for the others.
[[nodiscard]] std::optional<change_refusal> set_address(node_id id, const std::string& address, roster& next);

} // namespace quorumd::node
