#pragma once

#include "config/config.hpp"
#include "consensus/storage/storage_error.hpp"
#include "daemon/cli/framework/grammar/args.hpp"

#include <functional>
#include <string>
#include <vector>

namespace quorumd::cli {

/// Reads the configuration for a command that works on one node.
using settings_source = std::function<config::result<config::settings>()>;

/// The options for it: --config, --data-dir, --name and --set.
[[nodiscard]] std::vector<option_spec> node_options();

/// Returns a function that reads the configuration each time it is called. Returns an error if the options contradict
/// each other.
/// `set` has further overrides, which --set overrides in turn.
[[nodiscard]] result<settings_source> settings_of(const invocation& in, std::vector<std::string> set = {});

/// Prints the mistakes and returns the exit code.
[[nodiscard]] int complain(const config::mistakes& m);
[[nodiscard]] int complain(const storage::error& e);

} // namespace quorumd::cli
