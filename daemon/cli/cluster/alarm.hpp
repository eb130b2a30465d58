#pragma once

#include "daemon/client/cluster_status.hpp"

#include <optional>
#include <span>
#include <string>

namespace quorumd::cli {

/// Whether the member's store is full by storage.quota_bytes.
[[nodiscard]] bool has_reached_quota(const client::status_row& r);
/// Why the member would refuse puts as the leader for lack of space: the alarm NOSPACE. Empty if it would accept them.
[[nodiscard]] std::optional<std::string> no_space(const client::status_row& r);

/// The table for people, with a line for each alarm. Empty if there is none.
[[nodiscard]] std::string alarms_table(std::span<const client::status_row> rows);
/// An array with an object for each alarm.
[[nodiscard]] std::string alarms_json(std::span<const client::status_row> rows);

} // namespace quorumd::cli
