#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"

#include <boost/system/result.hpp>

#include <string>
#include <string_view>

namespace quorumd::cli {

/// JSON, or the error of the cluster.
using json_result = boost::system::result<std::string, client::call_error>;

/// An object with the value, revisions and lease of a key at the given revision, or now if that is 0. `found` is false
/// if the key does not exist.
[[nodiscard]] coro::task<json_result> describe_key(command_context* s, std::string key, revision at, bool stale);

/// An object with the versions of a key before the given revision, the latest first, back to the creation of the key.
/// `next` is the revision to continue from, or null.
[[nodiscard]] coro::task<json_result> describe_history(command_context* s, std::string key, revision before,
                                                       bool stale);

/// An object with the watches of the key on each member.
[[nodiscard]] coro::task<json_result> describe_watchers(fleet* f, std::string key);

/// Appends `name`, which people read (with escapes for control characters and invalid UTF-8), and `id` for addresses.
void append_key(json_writer& w, std::string_view key, std::string_view shown_part);

} // namespace quorumd::cli
