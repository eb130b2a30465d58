#pragma once

#include "config/config.hpp"

#include <functional>

namespace quorumd::daemon {

/// Reads the configuration again, from the same sources as at the start.
using reread = std::function<config::result<config::settings>()>;

/// Runs the daemon until SIGTERM or SIGINT and returns the exit code (config/exit_codes.hpp). Logs to standard error.
/// SIGHUP reads the configuration again and applies what can change without a restart (daemon/server/reload.hpp).
/// With `as_etcd` it becomes ready and ends as etcd does (daemon/server/process_lifecycle.hpp).
[[nodiscard]] int serve(const config::settings& settings, const reread& again, bool as_etcd = false);

} // namespace quorumd::daemon
