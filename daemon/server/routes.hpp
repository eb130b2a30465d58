#pragma once

#include "config/config.hpp"
#include "daemon/node/common/members/route_table.hpp"

#include <memory>

namespace quorumd::daemon {

[[nodiscard]] client::member_routes routes_of(const config::settings& s);
[[nodiscard]] std::shared_ptr<node::route_table> route_table_of(const config::settings& s);
/// Whether a route needs TLS, and tls.clients is off. The configuration allows that to a node that may be invited.
[[nodiscard]] bool routes_lack_tls(const config::settings& s);

} // namespace quorumd::daemon
