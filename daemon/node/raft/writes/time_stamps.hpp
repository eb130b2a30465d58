#pragma once

#include "consensus/raft/core.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/members/cluster_view.hpp"

#include <absl/container/flat_hash_set.h>
#include <span>

namespace quorumd::node {

/// As leader: writes the time into each keyspace's first command of a second or term. So the log dates every command
/// without further bytes or entries. Belongs to the group's loop.
class time_stamps {
 public:
  time_stamps(coro::loop& loop, raft::core& core, const cluster_view& cluster)
      : loop_(loop)
      , core_(core)
      , cluster_(cluster) {}

  /// Stamps the commands, and proposes them as raft::core::propose() does.
  [[nodiscard]] auto propose(std::span<proposal> commands) {
    stamp(commands);
    auto placed = core_.propose(commands);
    if (!placed) stamped_.clear();
    return placed;
  }

 private:
  void stamp(std::span<proposal> commands);

  coro::loop& loop_;
  raft::core& core_;
  const cluster_view& cluster_;
  chunk_arena arena_{4096};
  std::uint64_t correction_ms_ = 0; ///< from this member's clock to the cluster's, modulo 2^64
  std::uint64_t second_ = 0;
  bool is_disputed_ = false;
  term term_;
  absl::flat_hash_set<kv::keyspace_id> stamped_; ///< in that second and term
};

} // namespace quorumd::node
