#pragma once

#include "consensus/raft/core.hpp"
#include "coro/fatal.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/raft/members/member_admin.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace quorumd::node {

/// Follows changes of the members, on every node: which members the transport has to reach, which are witnesses, which
/// data directories may take part, and whether this node is still a member. Belongs to the group's loop.
class member_tracker {
 public:
  struct seams {
    const wire::local_identity& self;
    raft::core& core;
    const raft::soft_state& soft; ///< as it was announced last
    const applier& state;
    const member_admin& admin;
    peer_map& peers;
    node::observer& observer;
    coro::fatal_hook& fatal;
    /// Ends the stream of a member whose data directory is not the one on record.
    std::function<void(node_id, const std::string& reason)> refuse;
    /// The members on record, or those to reach, may have changed.
    std::function<void(const membership&, const std::vector<wire::member>& reachable)> changed;
  };
  struct options {
    log_index joined_at;              ///< see raft::options::joined_at
    log_index recovered;              ///< known committed at the start
    std::uint64_t goodbye_ticks = 60; ///< for a removed member to learn of its removal
    bool is_further = false;          ///< the first group judges data directories and removals for this one
  };
  member_tracker(options o, seams s)
      : options_(o)
      , seams_(std::move(s)) {}

  /// Other members may be in force, or applied.
  void follow(std::uint64_t tick);
  /// Refuses the connected members whose data directory is void, and stops this node if its own is.
  void check();
  /// Another member said that this node was removed by the change at that index.
  void told_removed(log_index by);
  /// Called a few times a second. Stops this node some time after its removal. True when it has just learned of it.
  [[nodiscard]] bool maintain(std::uint64_t tick);

  /// The members without data, by the newest entry of the log. A removed one stays until it has learned that.
  [[nodiscard]] const std::vector<node_id>& witnesses() const { return witnesses_; }
  /// Whether this node learned that it is no member any more.
  [[nodiscard]] bool is_removed() const { return removed_at_ != 0; }
  /// By which change this node was removed, in words.
  [[nodiscard]] std::string removal() const;

 private:
  /// A node with a stream: always for a member; for a removed one until `until`, so that it can learn of its removal.
  struct reach {
    wire::member who;
    std::uint64_t until = 0; ///< tick; 0: a member
  };
  void tell();
  [[nodiscard]] bool applied_removal() const;

  const options options_;
  const seams seams_;
  std::map<node_id, reach> reachable_;
  std::vector<node_id> witnesses_;
  log_index told_;               ///< index of the roster that the observer knows
  std::uint64_t removed_at_ = 0; ///< tick; 0: this node is a member
  log_index removed_by_;         ///< as other members say; 0: none says so
};

} // namespace quorumd::node
