#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/protocol/links.hpp"

#include <vector>

namespace quorumd::link {

/// The conditions of a member's links and of a centre's sites: one for each code, because there may be thousands. A
/// site is built to work while it is cut off, so only a link that needs an operator degrades the cluster.
[[nodiscard]] std::vector<health::condition> conditions_of(const client::links_reply& links);

} // namespace quorumd::link
