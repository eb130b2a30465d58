#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <string>
#include <vector>

namespace quorumd::health {

/// The conditions of the ways by which clients reach their keyspaces.
[[nodiscard]] std::vector<condition> route_notes(status_rows rows);
/// A warning like that of `default_open` for a member that was restored from a backup, which may be older than the
/// keyspaces. Empty if there is nothing to say.
[[nodiscard]] std::string open_default_after_restore(const client::member_routes& r, bool has_keyspaces);

} // namespace quorumd::health
