#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>

/// The status of a member's Raft groups.
namespace quorumd::cli {

/// `4 groups: n1 leads 1 and 4; n2 leads 2; n3 leads 3`; empty for one group.
[[nodiscard]] std::string group_leaders(std::span<const client::status_row> rows);
/// Writes the member `further_groups` into an open object.
void append_groups(json_writer& w, const client::status_row& r);
/// Writes the members `patience_ms` and `patience_reason` into an open object.
void append_patience(json_writer& w, const client::timing_report& t);

} // namespace quorumd::cli
