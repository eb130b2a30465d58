#pragma once

#include "daemon/cli/framework/access/command_context.hpp"

#include <string>

namespace quorumd::cli {

/// Lets the copies under the prefix drop the writes that this cluster has lost. Without `force`, it refuses a prefix
/// that evidently covers no link. Returns the exit code, after it has printed the outcome.
[[nodiscard]] coro::task<int> accept_losses(command_context* s, std::string prefix, bool force);

} // namespace quorumd::cli
