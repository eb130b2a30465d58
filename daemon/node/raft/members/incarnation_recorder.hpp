#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/requests/proposer.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <map>

namespace quorumd::node {

/// As leader: records in the log which data directory each member has, the first time that the member is seen. See
/// `membership`. Belongs to the group's loop.
class incarnation_recorder {
 public:
  struct seams {
    const wire::local_identity& self;
    const raft::core& core;
    const applier& state;
    const peer_map& peers;
    proposer& log;
    node::observer& observer;
  };
  explicit incarnation_recorder(const seams& s)
      : seams_(s) {}

  /// Called a few times a second while this node leads.
  void maintain(std::uint64_t tick);
  /// Records the members that are connected now.
  void record();
  /// Tries to append an entry that changes nothing, and that every version knows.
  void repeat_own() const {
    (void)seams_.log.propose(entry_kind::incarnations, membership::encode(seams_.self.id, seams_.self.incarnation));
  }

 private:
  [[nodiscard]] std::map<node_id, incarnation> unrecorded() const;
  void record(node_id member, incarnation i);

  const seams seams_;
  std::map<node_id, std::uint64_t> proposed_at_; ///< tick of the last proposal for a member
};

} // namespace quorumd::node
