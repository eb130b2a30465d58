#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/clock.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/raft/log_driver.hpp"
#include "daemon/node/raft/members/member_admin.hpp"
#include "daemon/node/raft/members/member_priorities.hpp"
#include "daemon/node/raft/members/transfer_backoff.hpp"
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
class succession {
 public:
  struct seams {
    const coro::clock& clock; ///< timetables follow its calendar time
    group_id group;
    node_id self;
    raft::core& core;
    const member_admin& admin;
    const peer_map& peers;
    const storage::wal& wal;
    wire::peer_sender& transport;
    node::observer& observer;
    coro::event& wake;          ///< the core has something to say
    const std::string& corrupt; ///< why this node's state is corrupt; empty if it is not
    const group_board& board;
    const log_driver& log;
  };
  explicit succession(seams s)
      : seams_(s)
      , priorities_(seams_.observer) {}

  /// Called a few times a second.
  void maintain(std::uint64_t ticks);
  /// A member's status has arrived. False if this class did not ask for it.
  bool answered(std::uint64_t query, node_id member, const client::status_row& its);
  /// The id of the status query to a candidate. No collection of the status has it. The candidate times a write before
  /// it answers, and sets the row's `error` if its disk is slow.
  [[nodiscard]] std::uint64_t fitness_query() const { return wire::first_id_of(seams_.group); }
  /// Whether this node leads group 1 beside a witness, while another member that keeps up leads another group.
  [[nodiscard]] bool has_stray_groups() const { return bool(leader_of_strays()); }
  /// This node, if it should not lead. Otherwise, if its disk is slow, the full members, which would hand back.
  [[nodiscard]] std::vector<node_id> worse_leaders() const;
  /// A volume that was full a moment ago may be full again soon, so this node asks for no leadership yet.
  [[nodiscard]] bool was_full_lately() const { return now_ < held_down_until_; }

 private:
  [[nodiscard]] node_id leader_of_strays() const;
  struct choice {
    node_id id; ///< 0: this node should lead
    const char* why = "";
    std::uint64_t after_ticks = 0; ///< it has to keep up for so long first
  };

  [[nodiscard]] bool leads() const { return seams_.core.soft().serving; }
  /// Why this node should not lead; empty if it may.
  [[nodiscard]] std::string why_not() const;
  void seek_room();
  void seek_preferred();
  [[nodiscard]] node_id preferred() const;
  [[nodiscard]] node_id equal_with_fewer_groups() const;
  [[nodiscard]] choice choose() const;
  [[nodiscard]] bool may_lead(node_id id) const;
  [[nodiscard]] bool is_fit(const client::status_row& its) const;
  [[nodiscard]] bool keeps_up(node_id id) const;
  void ask(node_id id);
  void hand_over_to(node_id to, const std::string& why);

  const seams seams_;
  member_priorities priorities_;
  transfer_backoff backoff_;
  std::uint64_t now_ = 0; ///< ticks, like the other times
  std::uint64_t asked_at_ = 0;
  std::uint64_t handed_over_at_ = 0;
  std::uint64_t held_down_until_ = 0;
  std::uint64_t rounds_ = 0; ///< how often this leader has asked the others for room
  std::uint64_t times_full_ = 0;
  std::set<node_id> full_; ///< by each member's last status
  choice candidate_;
  std::uint64_t candidate_since_ = 0;
};

} // namespace quorumd::node
