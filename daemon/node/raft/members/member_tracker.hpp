#pragma once

#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/raft/members/member_admin.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace quorumd::node {

/// Follows changes of a group's members: which of them this node has to reach, and which are witnesses. Belongs to the
/// group's loop.
class member_tracker {
 public:
  struct dependencies {
    raft::core& core;
    const applier& state;
    const member_admin& admin;
    node::observer& observer;
  };
  member_tracker(std::uint64_t goodbye_ticks, const dependencies& d)
      : goodbye_ticks_(goodbye_ticks)
      , deps_(d) {}

  /// Other members may be in force, or applied.
  void follow(std::uint64_t tick);
  /// Called a few times a second. True: reachable() has changed.
  [[nodiscard]] bool forget_removed(std::uint64_t tick);

  /// The time for a removed member to learn of its removal. It stays in the next two lists for so long.
  [[nodiscard]] std::uint64_t goodbye_ticks() const { return goodbye_ticks_; }
  [[nodiscard]] std::vector<wire::member> reachable() const;
  /// The members without data, by the newest entry of the log.
  [[nodiscard]] const std::vector<node_id>& witnesses() const { return witnesses_; }

 private:
  struct reach {
    wire::member who;
    std::uint64_t until = 0; ///< tick; 0: a member
  };

  const std::uint64_t goodbye_ticks_;
  const dependencies deps_;
  std::map<node_id, reach> reachable_;
  std::vector<node_id> witnesses_;
  log_index told_; ///< index of the roster that the observer knows
};

} // namespace quorumd::node
