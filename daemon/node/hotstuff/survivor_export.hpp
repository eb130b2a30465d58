#pragma once

#include "daemon/node/hotstuff/common_snapshot.hpp"

#include <compare>
#include <string>
#include <vector>

namespace quorumd::node {

/// The place of a member's highest certified block. Among correct members with more than a third of the weight, the
/// one with the highest rank has every acknowledged write (docs/internals/hotstuff-protocol.md).
struct survivor_rank {
  hotstuff::epoch_number epoch;
  hotstuff::round at;

  friend auto operator<=>(const survivor_rank&, const survivor_rank&) = default;
};

struct survivor_state {
  std::string member;
  survivor_rank rank;
  applier::state state;
  storage::snapshot_info info;     ///< for a backup of that state
  std::vector<std::string> damage; ///< reasons why the state may lack writes that the member once had
};

/// Builds the state of a stopped HotStuff member from its snapshot, its log, and the certified blocks of its journal.
/// Writes nothing, and needs only the hashes of `tools`. Blocking.
[[nodiscard]] storage::result<survivor_state> read_survivor(storage::file_system& files, const hotstuff::crypto& tools,
                                                            const std::string& data_dir, const kv::options& store,
                                                            const storage::snapshot_progress& progress = {});

} // namespace quorumd::node
