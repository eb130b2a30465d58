#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quorumd::health {

/// The conditions that one member's row shows without the others' rows, including those that its features report.
[[nodiscard]] std::vector<condition> conditions_of_member(const client::status_row& r);
/// `text` says how the disk fails.
[[nodiscard]] condition failing_disk(const std::string& member, std::string text);
/// The condition by which the member fails a readiness probe even if it can serve a read.
[[nodiscard]] std::optional<condition> unreadiness_of(const client::status_row& own);

} // namespace quorumd::health
