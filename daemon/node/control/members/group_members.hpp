#pragma once

#include "daemon/node/common/members/group_board.hpp"
#include "daemon/protocol/members.hpp"

#include <optional>
#include <span>

/// Only the first group decides who the members are, and every further group follows it. These rules keep two promises:
///
/// - Each voter of a further group is a member of the first, so it has streams. A member is therefore removed in two
///   steps: it becomes a `leaving` learner, and goes when all groups have followed.
/// - A learner votes in no group. It is promoted when it has caught up in all, unless by force.
namespace quorumd::node {

/// The roster that a further group's log begins with.
[[nodiscard]] roster beginning_of_further(const roster& first);

/// The next roster of a further group. Nothing: it stays as it is.
[[nodiscard]] std::optional<roster> following(const roster& first, const roster& own);

/// Whether all further groups have completed a change that follows the first group's entry, or a later one.
[[nodiscard]] bool have_followed(const group_board::standings& groups, const roster& first, log_index entry);
/// Shows a member as joining or leaving until all further groups have followed the first.
void show_steps(client::members_reply& all, const group_board::standings& groups, const roster& first);

/// Turns a removal in the first group into its first step.
void begin_in_steps(roster& next);
[[nodiscard]] bool has_leaving(const roster& r);
void drop_leaving(roster& r);

/// The member that should take the group over from `self`, so that all of `willing` lead about as many; 0: none.
[[nodiscard]] node_id less_burdened(const group_board::standings& groups, group_id group, node_id self,
                                    std::span<const node_id> willing);

} // namespace quorumd::node
