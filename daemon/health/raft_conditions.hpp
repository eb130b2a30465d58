#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace quorumd::health {

/// The conditions of a Raft cluster's members and groups, unsorted. For `asked` see assess().
[[nodiscard]] std::vector<condition> raft_conditions(status_rows rows, std::string_view asked);
/// Whether a majority can count on the member: it answers, and can help to commit at once.
[[nodiscard]] bool is_sound(const client::status_row& r, status_rows rows);
/// `survives the loss of 1 voter`
[[nodiscard]] std::string survival_of(status_rows rows);

} // namespace quorumd::health
