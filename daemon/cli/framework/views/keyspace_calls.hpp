#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::cli {

using keyspaces_result = boost::system::result<client::keyspaces_reply, client::call_error>;
using keyspace_result = boost::system::result<client::keyspace_row, client::call_error>;

[[nodiscard]] coro::task<keyspaces_result> ask_keyspaces(command_context* s, client::keyspace_request r);
/// The same for a request whose answer has one row.
[[nodiscard]] coro::task<keyspace_result> ask_keyspace(command_context* s, client::keyspace_request r);

/// The busiest and the largest keyspaces, as one member saw them.
struct keyspace_sight {
  std::vector<client::keyspace_row> rows{};
  std::uint64_t total = 0;
  std::string member{};
  boot_id boot{}; ///< the counters of two sights are comparable if this is equal
  coro::time_point at{};
  bool refused = false; ///< the server knows no keyspaces, or the caller may not ask
};

/// Has no rows after any failure. Does not ask again after a refusal.
[[nodiscard]] coro::task<keyspace_sight> look_at_keyspaces(command_context* s, bool refused);

} // namespace quorumd::cli
