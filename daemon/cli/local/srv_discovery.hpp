#pragma once

#include "config/etcd_flags.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"

namespace quorumd::cli {

/// Looks up the SRV records of --discovery-srv, and puts their members into --initial-cluster. The records have no
/// names, so each member is called by its address until it connects. Fails unless this node is among them, and if a
/// look-up fails: a part of the list would begin another cluster. Blocks.
[[nodiscard]] result<void> discover_members(config::etcd_flags& flags);

} // namespace quorumd::cli
