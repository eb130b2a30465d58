#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"

#include <string>

namespace quorumd::cli {

/// Parses a lease's id: up to sixteen hexadecimal digits, as `quorumd lease` and etcdctl print them.
[[nodiscard]] result<lease_id> lease_named(const std::string& text);

} // namespace quorumd::cli
