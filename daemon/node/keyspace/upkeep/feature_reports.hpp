#pragma once

#include "daemon/health/board.hpp"
#include "daemon/protocol/log_shipping.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// The conditions that the keyspaces of a group post on the member's board.
namespace quorumd::node {

/// `names` has some of the `count` tenants that refuse puts.
void post_full_tenants(health::board& to, group_id group, std::uint64_t count, std::vector<std::string> names);
/// Takes an archiver's word, which comes with each of its requests.
void post_archiver(health::board& to, const client::log_request& r, coro::time_point now);

} // namespace quorumd::node
