#pragma once

#include "daemon/cli/framework/args.hpp"
#include "daemon/cli/framework/command_error.hpp"

namespace quorumd::cli {

enum class remarks : bool { none, all };

/// The command line with the options of its context in client.yaml added. The default context applies only if neither
/// an option nor a variable names an endpoint, so that its password goes to no other cluster.
[[nodiscard]] result<invocation> with_context(invocation in, remarks say = remarks::all);

} // namespace quorumd::cli
