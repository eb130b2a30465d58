#pragma once

#include "daemon/protocol/member_routes.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// The `KEY=VALUE` settings that give these routes to a new member, whose ports listen at `host`.
[[nodiscard]] std::vector<std::string> route_settings(const client::member_routes& r, std::string_view host);

} // namespace quorumd::cli
