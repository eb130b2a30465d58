#pragma once

#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/members.hpp"

#include <string>

namespace quorumd::node {

/// Sets a member's priority, its timetable, and whether it is a witness, as far as the request names them.
/// Returns why it refuses, or an empty text.
[[nodiscard]] std::string set_traits(client::member_action action, const client::member_spec& asked,
                                     member_record& record);
/// Gives the member its address for the others. Why that is refused; empty if it is not.
[[nodiscard]] std::string set_address(node_id id, const std::string& address, roster& next);

} // namespace quorumd::node
