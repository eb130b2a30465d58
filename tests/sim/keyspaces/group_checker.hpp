#pragma once

#include "daemon/node/node.hpp"
#include "tests/sim/checkers/cluster_checkers.hpp"

#include <map>
#include <vector>

namespace quorumd::sim {

/// One Raft group at one node.
struct replica {
  group_id id;
  node::group& group;
  const raft::core& core;
};
/// The groups that run at the node, by number.
[[nodiscard]] std::vector<replica> replicas_of(node::node& n);

/// Checks Raft's safety in every group, and that all members have the same keyspaces at the same index.
class group_checker {
 public:
  /// Call it after each step of the node.
  [[nodiscard]] complaint look(process_name who, node::node& n);

 private:
  struct sight {
    raft::soft_state soft;
    log_index last;
    log_index commit;
    log_index applied;
    friend bool operator==(const sight&, const sight&) = default;
  };
  struct history {
    election_checker elections;
    log_checker logs;
    progress_checker progress;
    state_checker commits; ///< their terms
    state_checker states;
    std::vector<node_id> founders;
    log_index committed;   ///< at any member
    configuration members; ///< at that index
    std::map<process_name, sight> seen;
  };
  [[nodiscard]] static complaint look(process_name who, const replica& r, history& h);

  std::map<group_id, history> groups_;
};

} // namespace quorumd::sim
