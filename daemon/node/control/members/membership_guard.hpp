#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/readiness.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <string>

namespace quorumd::node {

/// Decides which data directories may take part, and whether this node is still a member. Belongs to the first group's
/// loop.
class membership_guard {
 public:
  membership_guard(const turn_context& turn, const wire::local_identity& identity, const raft::core& core,
                   const raft::soft_state& soft, peer_map& peers, const applier& state, const readiness& ready,
                   peer_registry& streams, std::uint64_t goodbye_ticks)
      : turn_(turn)
      , identity_(identity)
      , core_(core)
      , soft_(soft)
      , peers_(peers)
      , state_(state)
      , ready_(ready)
      , streams_(streams)
      , goodbye_ticks_(goodbye_ticks) {}

  /// Refuses the connected members whose data directory is void, and stops this node if its own is.
  void check();
  /// Another member said that this node was removed by the change at that index.
  void told_removed(log_index by);
  /// Called a few times a second. Stops this node some time after its removal. True when it has just learned of it.
  [[nodiscard]] bool maintain(std::uint64_t tick);

  /// Whether this node learned that it is no member any more.
  [[nodiscard]] bool is_removed() const { return removed_at_ != 0; }
  /// By which change this node was removed, in words.
  [[nodiscard]] std::string removal() const;

 private:
  [[nodiscard]] bool applied_removal() const;

  const turn_context& turn_;
  const wire::local_identity& identity_;
  const raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  const applier& state_;
  const readiness& ready_;
  peer_registry& streams_;
  const std::uint64_t goodbye_ticks_; ///< from the removal to the stop
  std::uint64_t removed_at_ = 0;      ///< tick; 0: this node is a member
  log_index removed_by_;              ///< as other members say; 0: none says so
};

} // namespace quorumd::node
