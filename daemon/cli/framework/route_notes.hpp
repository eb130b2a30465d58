#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Notes about the ways by which clients reach their keyspaces. Each is empty if there is nothing to say.
namespace quorumd::cli {

/// Warns that `default` admits everybody although the cluster has tenants, or routes for them.
[[nodiscard]] std::string open_default(std::span<const client::status_row> rows);
/// Names the members that close `default` although their configuration does not, and their reasons.
[[nodiscard]] std::string inherited_closure(std::span<const client::status_row> rows);
/// Like open_default(), for a member that was restored from a backup, which may be older than the keyspaces.
[[nodiscard]] std::string open_default_after_restore(const client::member_routes& r, bool has_keyspaces);
/// Names the keys in which the members' routes differ, and the members.
[[nodiscard]] std::string differing_routes(std::span<const client::status_row> rows);
/// The `KEY=VALUE` settings that give these routes to a new member, whose ports listen at `host`.
[[nodiscard]] std::vector<std::string> route_settings(const client::member_routes& r, std::string_view host);

} // namespace quorumd::cli
