#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

/// The table for people, with a line for each alarm. Empty if there is none.
[[nodiscard]] std::string alarms_table(std::span<const client::status_row> rows);
/// An array with an object for each alarm.
[[nodiscard]] std::string alarms_json(std::span<const client::status_row> rows);

} // namespace quorumd::cli
