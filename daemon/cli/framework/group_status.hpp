#pragma once

#include "daemon/cli/framework/json_output.hpp"
#include "daemon/cli/framework/troubles.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>
#include <vector>

/// The status of a cluster with several Raft groups. All results are empty for a cluster with one.
namespace quorumd::cli {

/// `4 groups: n1 leads 1 and 4; n2 leads 2; n3 leads 3`
[[nodiscard]] std::string group_leaders(std::span<const client::status_row> rows);
/// Further groups without a leader, and their replicas that are corrupt or lag.
[[nodiscard]] std::vector<trouble> group_troubles(std::span<const client::status_row> rows);
/// Whether the member serves all further groups.
[[nodiscard]] bool serves_all_groups(const client::status_row& r, std::span<const client::status_row> rows);
/// Why the member's state is corrupt in any group; empty if it is not.
[[nodiscard]] std::string corruption_of(const client::status_row& r);
/// Writes the member `further_groups` into an open object.
void append_groups(json_writer& w, const client::status_row& r);

} // namespace quorumd::cli
