#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/control/leaders/member_priorities.hpp"
#include "daemon/node/control/leaders/transfer_backoff.hpp"
#include "daemon/node/raft/log_driver.hpp"
#include "daemon/node/raft/raft_cluster.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace quorumd::node {

/// Hands leadership over when another member should lead (thesis §3.10). If this leader's state is corrupt, it chooses
/// the first member whose state is not. If its volume is full, it chooses the first one that also has room. Otherwise
/// it chooses the voter with the highest priority above its own, once that one has kept up with the log for some
/// seconds and is fit. Among equal priorities, it spreads the leaders of the groups; with a witness it gathers them. It
/// asks each candidate for its status first. Belongs to the group's loop.
class leader_placement {
 public:
  leader_placement(const turn_context& turn, raft::core& core, const peer_map& peers, wire::peer_sender& transport,
                   storage::wal& wal, group_board& board, const raft_cluster& cluster, log_driver& log)
      : turn_(turn)
      , core_(core)
      , peers_(peers)
      , transport_(transport)
      , wal_(wal)
      , board_(board)
      , cluster_(cluster)
      , log_(log)
      , priorities_(turn.observer) {}

  /// Called a few times a second.
  void maintain();
  /// Called at the end of each turn.
  void end_output() {
    if (asker_ && log_.writes_timed() != timed_when_asked_) answer_leader();
  }
  /// A member's status has arrived. False if this class did not ask for it.
  bool answered(std::uint64_t query, node_id member, const client::status_row& its);
  /// False if the query is not about this member's fitness to lead, or if its usual status answers that.
  [[nodiscard]] bool asked_by(node_id leader, const wire::status_query& m);

 private:
  /// The id of the status query to a candidate. No collection of the status has it. The candidate times a write before
  /// it answers, and sets the row's `error` if its disk is slow.
  [[nodiscard]] std::uint64_t fitness_query() const { return wire::first_id_of(core_.group()); }
  /// Whether this node leads group 1 beside a witness, while another member that keeps up leads another group.
  [[nodiscard]] bool has_stray_groups() const { return bool(leader_of_strays()); }
  /// This node, if it should not lead. Otherwise, if its disk is slow, the full members, which would hand back.
  [[nodiscard]] std::vector<node_id> worse_leaders() const;

  [[nodiscard]] bool follows_first_group() const;
  [[nodiscard]] node_id leader_of_strays() const;
  struct choice {
    node_id id; ///< 0: this node should lead
    const char* why = "";
    std::uint64_t after_ticks = 0; ///< it has to keep up for so long first
  };

  [[nodiscard]] bool leads() const { return core_.soft().serving; }
  /// Whether this node is corrupt, or has no space for puts.
  [[nodiscard]] bool should_not_lead() const;
  void seek_successor();
  void seek_room();
  void seek_preferred();
  [[nodiscard]] node_id preferred() const;
  [[nodiscard]] node_id equal_with_fewer_groups() const;
  [[nodiscard]] choice choose() const;
  [[nodiscard]] bool may_lead(node_id id) const;
  [[nodiscard]] bool is_fit(const client::status_row& its) const;
  [[nodiscard]] bool keeps_up(node_id id) const;
  void ask(node_id id);
  void answer_leader();
  void hand_over_to(node_id to, const std::string& why);

  const turn_context& turn_;
  raft::core& core_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  group_board& board_;
  const raft_cluster& cluster_;
  log_driver& log_;
  member_priorities priorities_;
  transfer_backoff backoff_;
  std::uint64_t now_ = 0; ///< ticks, like the other times
  std::uint64_t asked_at_ = 0;
  std::uint64_t handed_over_at_ = 0;
  std::uint64_t held_down_until_ = 0;
  std::uint64_t rounds_ = 0; ///< how often this leader has asked the others for room
  std::uint64_t times_full_ = 0;
  std::set<node_id> full_; ///< by each member's last status
  node_id asker_;          ///< a leader that waits to hear whether this member is fit
  std::uint64_t timed_when_asked_ = 0;
  choice candidate_;
  std::uint64_t candidate_since_ = 0;
};

} // namespace quorumd::node
