#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Follows changes of a group's members: who they are, which of them this node has to reach, and which are witnesses.
/// Belongs to the group's loop.
class member_tracker {
 public:
  /// `logged`: the entries of kind `members` that are not applied yet.
  member_tracker(const turn_context& turn, const wire::local_identity& identity, const roster& introduced,
                 raft::core& core, const peer_map& peers, const applier& state, const std::vector<entry>& logged);

  /// The members by the newest entry of the log, committed or not.
  [[nodiscard]] const roster& in_force() const { return in_force_; }
  /// The newest members that this node has heard of. A node that joined replays older ones first.
  [[nodiscard]] const roster& newest() const { return in_force_.index < introduced_.index ? introduced_ : in_force_; }
  /// These members as clients see them.
  [[nodiscard]] client::members_reply listed(const roster& members) const;
  /// Nothing unless this node leads.
  [[nodiscard]] std::optional<raft::peer_progress> progress_of(node_id id) const;
  /// A change is complete when it is applied, because only then the data directories are recorded.
  [[nodiscard]] bool is_changing() const;
  /// As leader: tries to begin a change.
  void propose(const roster& next);

  /// The core has other members.
  void core_changed();
  /// Other members may be in force, or applied.
  void follow(std::uint64_t tick);
  /// Called a few times a second. True: reachable() has changed.
  [[nodiscard]] bool forget_removed(std::uint64_t tick);

  /// The time for a removed member to learn of its removal. It stays in the next two lists for so long.
  [[nodiscard]] std::uint64_t goodbye_ticks() const { return std::uint64_t{2} * core_.settings().election_ticks; }
  [[nodiscard]] std::vector<wire::member> reachable() const;
  /// The members without data, by the newest entry of the log.
  [[nodiscard]] const std::vector<node_id>& witnesses() const { return witnesses_; }

 private:
  struct reach {
    wire::member who;
    std::uint64_t until = 0; ///< tick; 0: a member
  };

  const turn_context& turn_;
  const wire::local_identity& identity_;
  const roster& introduced_;
  raft::core& core_;
  const peer_map& peers_;
  const applier& state_;
  roster in_force_;
  std::map<node_id, reach> reachable_;
  std::vector<node_id> witnesses_;
  log_index told_; ///< index of the roster that the observer knows
};

} // namespace quorumd::node
