#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <vector>

/// The formats of the first version: commands without a version, and snapshots without sections.
namespace quorumd::node {

/// Returns a command in the current format with the same effect on the state. It makes no answer, because nobody waits
/// for one, and the old answer may exceed today's limits.
[[nodiscard]] storage::result<std::vector<std::byte>> upgrade_command(std::span<const std::byte> payload);

struct older_state {
  storage::snapshot_info info;
  applier::state state;
};
/// Reads a snapshot of format version 1. `corrupt` names the damaged file.
[[nodiscard]] storage::result<older_state> read_older_snapshot(storage::file_system& files, const std::string& path,
                                                               const storage::snapshot_progress& progress);

} // namespace quorumd::node
