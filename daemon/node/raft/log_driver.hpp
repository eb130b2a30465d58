#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/spare_follower.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Replaces the commands in the appends to witnesses, which hold no data, by empty entries of the same terms and
/// indexes.
void withhold(group_id group, std::vector<raft::outgoing>& messages, const std::vector<node_id>& witnesses);

/// Connects the core with the log and with the other members: it writes what the core wants durable, and reads what the
/// core asks for. Messages that depend on a write leave once the write is durable. Belongs to the group's loop.
class log_driver {
 public:
  log_driver(const turn_context& turn, coro::duration gather_max, raft::core& core, wire::peer_sender& transport,
             storage::wal& wal, const std::vector<node_id>& witnesses, snapshot_pace& pace);

  /// Sends the messages now.
  void send(std::vector<raft::outgoing>& messages);
  /// Submits the output's write to the log, and holds its dependent messages back. The output has a number.
  void persist(raft::ready& r);
  /// Submits the gathered entries if they cannot wait any longer; see spare_follower. Call it at the end of each turn.
  void end_turn();
  /// When the next turn is due for those entries.
  [[nodiscard]] coro::time_point due() const { return spare_.due(); }
  /// The group ends. Submits the gathered entries and the commit index, so that a restart knows all that is committed.
  void close();
  /// Every write up to that number is durable.
  void persisted(raft::write_number up_to);
  /// The writes in flight have waited for something other than the disk, so their time says nothing about it.
  void restart_timers();
  /// Makes the current commit index durable, unless such a write is under way.
  void save_commit();
  /// The commit index of the last save_commit() that is complete. A restart applies the log at least so far.
  [[nodiscard]] log_index saved_commit() const { return saved_commit_; }
  /// A leader with longer writes might step down. A write may wait for another one, so half the limit counts.
  [[nodiscard]] coro::duration slow_write() const { return turn_.clock.tick() * core_.settings().disk_stall_ticks / 2; }
  /// Whether a recent write took longer.
  [[nodiscard]] bool is_slow() const { return last_write_ > slow_write(); }
  /// Makes is_slow() current, after which writes_timed() grows. An idle log gets a write for that.
  void time_write();
  [[nodiscard]] std::uint64_t writes_timed() const { return writes_timed_; }
  /// Reads old entries for the core.
  void load(const raft::load_request& r) { turn_.tasks.spawn(read(r)); }
  /// The log cannot be written any more.
  void failed(const storage::error& e);

 private:
  struct held_back {
    raft::write_number number;
    std::vector<raft::outgoing> messages;
    std::optional<coro::time_point> taken; ///< the turn that made them began; empty: not only the disk delays them
  };
  struct timed_write {
    raft::write_number number;
    coro::time_point submitted;
  };
  struct commit_write {
    raft::write_number number; ///< 0: the core has not handed it out yet
    log_index commit;
  };
  void flush();
  coro::task<void> read(raft::load_request r);
  [[nodiscard]] bool only_appends(const raft::ready& r) const;
  void note_hold(held_back& h);

  const turn_context& turn_;
  raft::core& core_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  const std::vector<node_id>& witnesses_; ///< these members get no commands
  snapshot_pace& pace_;                   ///< learns how long the log takes
  spare_follower spare_;
  storage::write gathered_{}; ///< not submitted yet; without a number if there is nothing
  log_index last_entry_;      ///< in any write so far
  std::deque<held_back> held_back_;
  std::optional<timed_write> timed_write_; ///< one at a time, for the pace
  coro::duration last_write_{};
  std::uint64_t writes_timed_ = 0;
  std::optional<commit_write> saving_;
  bool saves_again_ = false; ///< the save under way lacks a commit that was asked for
  log_index saved_commit_;
};

} // namespace quorumd::node
