#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <map>

namespace quorumd::node {

/// As leader: records in the log which data directory each member has, the first time that the member is seen. See
/// `membership`. Belongs to the group's loop.
class incarnation_recorder {
 public:
  incarnation_recorder(node::observer& observer, const wire::local_identity& identity, raft::core& core,
                       const peer_map& peers, const applier& state)
      : observer_(observer)
      , identity_(identity)
      , core_(core)
      , peers_(peers)
      , state_(state) {}

  /// Called a few times a second while this node leads.
  void maintain(std::uint64_t tick);
  /// Records the members that are connected now.
  void record();
  /// Tries to append an entry that changes nothing, and that every version knows.
  void repeat_own() { propose(core_.self(), identity_.incarnation); }

 private:
  [[nodiscard]] std::map<node_id, incarnation> unrecorded() const;
  void record(node_id member, incarnation i);
  void propose(node_id member, incarnation i);

  node::observer& observer_;
  const wire::local_identity& identity_;
  raft::core& core_;
  const peer_map& peers_;
  const applier& state_;
  chunk_arena arena_{1024};
  std::map<node_id, std::uint64_t> proposed_at_; ///< tick of the last proposal for a member
};

} // namespace quorumd::node
