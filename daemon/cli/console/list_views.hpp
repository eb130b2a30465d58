#pragma once

#include "daemon/cli/console/key_details.hpp"
#include "daemon/cli/framework/views/keyspace_calls.hpp"

#include <string>

/// Leases, users, roles and keyspaces, as JSON for the page.
namespace quorumd::cli {

/// One page of the leases with higher ids.
[[nodiscard]] coro::task<json_result> describe_leases(command_context* s, lease_id after);
/// A lease with its first keys.
[[nodiscard]] coro::task<json_result> describe_lease(command_context* s, lease_id id);
/// Whether authentication is on, and the first names of users and roles.
[[nodiscard]] coro::task<json_result> describe_accounts(command_context* s);
/// A user's roles, or a role's permissions.
[[nodiscard]] coro::task<json_result> describe_account(command_context* s, kv::auth_question::kind what,
                                                       std::string name);
/// The busiest and the largest keyspaces. The page derives rates from the counters of two answers.
[[nodiscard]] std::string describe_keyspaces(const keyspace_sight& seen);

} // namespace quorumd::cli
