#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/protocol/keyspaces.hpp"

namespace quorumd::cli {

using keyspaces_result = boost::system::result<client::keyspaces_reply, client::call_error>;
using keyspace_result = boost::system::result<client::keyspace_row, client::call_error>;

[[nodiscard]] coro::task<keyspaces_result> ask_keyspaces(command_context* s, client::keyspace_request r);
/// The same for a request whose answer has one row.
[[nodiscard]] coro::task<keyspace_result> ask_keyspace(command_context* s, client::keyspace_request r);

} // namespace quorumd::cli
