#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/roster.hpp"

#include <string>

namespace quorumd::node {

/// Whether the member is about to get a vote, which does not count in every group yet. An operator who stops the next
/// member meanwhile may lose the majority. A learner that nobody promotes awaits nothing.
[[nodiscard]] bool awaits_vote(node_id self, const roster& newest, const roster& applied,
                               const group_board::standings& further);
[[nodiscard]] health::condition joining_member(const std::string& name);

} // namespace quorumd::node
