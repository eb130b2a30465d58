#pragma once

#include "consensus/raft/core.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/snapshots/installed_followers.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/peer_sender.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Sends the newest snapshot to followers whose next entry is no longer in the leader's log (paper §7), as leader or by
/// the leader's order. Each follower has one transfer, which may run ahead by the receiver's credits. If a receiver
/// refuses a snapshot, this node checks its own file, and takes another snapshot if that is damaged. Belongs to the
/// group's loop.
class snapshot_sender {
 public:
  snapshot_sender(const turn_context& turn, const snapshot_transfer_options& transfer_options, raft::core& core,
                  const raft::soft_state& soft, wire::peer_sender& transport, const snapshot_folder& folder,
                  const apply_queues& stores, const std::vector<node_id>& witnesses, snapshot_taker& taker,
                  installed_followers& installed);

  /// The member needs a snapshot from this leader of that term.
  void start(node_id to, quorumd::term term);
  /// The leader orders this follower to send its snapshot, and hears how that ends.
  void start(node_id leader, const wire::snapshot_order& o);
  void take(node_id from, const wire::snapshot_credit& credit);
  void take(node_id from, wire::snapshot_known known);
  void peer_lost(node_id peer);
  /// Whether the member has refused a snapshot so recently that the next one must wait. A full disk refuses every one.
  [[nodiscard]] bool backs_off(node_id from) const;
  [[nodiscard]] bool is_witness(node_id id) const { return std::ranges::count(witnesses_, id) != 0; }
  /// Ends all transfers.
  void stop_all(const std::string& why);
  /// Gives up transfers whose receivers are silent; called a few times a second.
  void maintain();
  /// Another snapshot is the newest now.
  void renewed();
  /// See snapshot_holders.
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const;

 private:
  struct transfer {
    explicit transfer(coro::loop& l)
        : changed(l) {}
    std::uint64_t number = 0;
    quorumd::term term;
    snapshot_mark mark;
    node_id leader;             ///< the leader that ordered it; 0: this node leads
    std::uint64_t order = 0;    ///< number of that order
    bool awaited = false;       ///< this node's core waits for the end
    log_index at_least;         ///< the snapshot must reach this index; 0: any
    log_index pinned;           ///< the snapshot's index; before that is known, the log's beginning
    std::uint64_t renewals = 0; ///< renewals_ when its file was opened
    std::uint64_t credited = 0;
    std::uint64_t sent = 0;
    std::uint64_t total = 0;
    std::vector<storage::block_head> known; ///< blocks that the receiver has, as it said since the last chunk
    bool waits_for_newer = false;           ///< a later snapshot was demanded
    bool done = false;
    bool refused = false; ///< by the receiver
    bool failed = false;
    std::string why;
    /// Since when the receiver has been silent, while it should answer.
    std::optional<coro::time_point> waits_since;
    coro::event changed;
    [[nodiscard]] bool ended() const { return done || refused || failed; }
  };
  struct back_off {
    coro::duration pause{};
    coro::time_point until;
  };
  using open_reader = std::shared_ptr<storage::snapshot_reader>;
  /// The transfer may have ended when this returns.
  std::shared_ptr<transfer> begin(node_id to, quorumd::term term, node_id leader = {}, std::uint64_t order = 0,
                                  log_index at_least = {});
  /// A member that cannot start asks for a snapshot up to that index. If there is none, one is taken, and the member
  /// asks again.
  void offer(node_id to, quorumd::term term, log_index at_least);
  void report(const transfer& t, wire::report_status status, std::string text = {});
  [[nodiscard]] coro::task<void> send(node_id to, std::shared_ptr<transfer> t);
  // References: the caller awaits in the same statement.
  [[nodiscard]] coro::task<void> send_file(node_id to, transfer& t);
  [[nodiscard]] coro::task<open_reader> open(node_id to, transfer& t);
  [[nodiscard]] coro::task<void> wait_for_newer(transfer& t);
  [[nodiscard]] coro::task<void> send_chunks(node_id to, transfer& t, storage::snapshot_reader& reader);
  [[nodiscard]] coro::task<void> check_own(transfer& t, storage::snapshot_reader& reader);
  void note_refusal(node_id by, coro::duration took);
  void demand_newer(transfer& t, std::string why);
  void found_damaged(transfer& t, const storage::error& e);
  void fail(transfer& t, std::string why);

  const turn_context& turn_;
  const snapshot_transfer_options& transfer_options_;
  raft::core& core_;
  const raft::soft_state& soft_;
  wire::peer_sender& transport_;
  const snapshot_folder& folder_;
  const apply_queues& stores_;
  snapshot_taker& taker_;
  installed_followers& installed_;
  const std::vector<node_id>& witnesses_;
  std::map<node_id, std::shared_ptr<transfer>> transfers_;
  std::map<node_id, back_off> back_offs_; ///< until the member takes a snapshot, or its stream ends
  std::uint64_t next_number_ = 1;
  std::uint64_t renewals_ = 0;
  coro::time_point reported_;
  bool damaged_ = false; ///< the newest snapshot is: transfers wait for another
};

} // namespace quorumd::node
