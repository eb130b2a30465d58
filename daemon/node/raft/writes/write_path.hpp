#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/common/requests/keyspace_queue.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/batch_merger.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/writes/batch_rhythm.hpp"
#include "daemon/node/raft/writes/forward_replies.hpp"
#include "daemon/node/raft/writes/forwarder.hpp"
#include "daemon/node/raft/writes/pending_growth.hpp"
#include "daemon/node/raft/writes/site_admission.hpp"
#include "daemon/node/raft/writes/time_stamps.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/store_quota.hpp"
#include "wire/peer_sender.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace quorumd::node {

/// Brings writes into the log: this member's own, and forwarded ones. They wait in a lane for each keyspace and client
/// until the log has room for them. The leader then appends the writes of a turn as one batch, and a follower forwards
/// them. Renewals and other small questions about leases need no entry, so they pass the writes that wait. Belongs to
/// the group's loop.
///
/// Before its first write, a leader raises the state to `usual_level`, unless a member has an older peer version. The
/// two levels above it are switches, which only the write that needs one may set: kv::keyspace_level takes rights away,
/// and kv::standby_level adds a section to snapshots with which 0.8.0 cannot begin a HotStuff cluster.
class write_path final : public request_queue {
 public:
  static constexpr std::uint16_t usual_level = kv::link_level;

  write_path(const turn_context& turn, const raft_ordering_options& options, const raft_resources& outside,
             raft::core& core, const raft::soft_state& soft, peer_map& peers, state_machine& machine,
             command_log& commands_log, time_stamps& stamps);

  void add(write_request r);
  /// Proposes or forwards the writes whose turn it is. Call it once a turn.
  void propose();
  /// When the next turn is due for the writes that wait, or for the notices of commits: time_point() for at once, max()
  /// if something else has to happen first.
  [[nodiscard]] coro::time_point due();

  /// There may be a leader for the writes and reads that wait for one.
  void retry();
  /// While set, this leader proposes no writes. They wait for its successor.
  void hold(bool held) { held_ = held; }
  /// The state has moved.
  void applied() { forwards_.applied(); }
  /// This member no longer leads. For that long it still takes forwarded writes, and passes them on.
  void stop_leading(coro::duration passes_on_for);
  /// Whether this former leader passes writes on to a successor that it can reach.
  [[nodiscard]] bool has_successor() const { return passes_on() && reachable_leader(); }

  void stream_began(node_id peer) { replies_.stream_began(peer); }
  void stream_lost(node_id peer) { forwards_.peer_lost(peer); }
  void take(node_id from, wire::forward_request m);
  void take(node_id from, wire::forward_reply m);
  [[nodiscard]] std::size_t reserved_bytes() const { return replies_.reserved_bytes(); }

  [[nodiscard]] std::size_t size() const override { return waiting_.size() + questions_.size(); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override { refuse(request_errc::shutting_down, {}); }

 private:
  struct proposed_batch {
    log_index last;
    command_bytes bytes;
    coro::time_point at;
    std::vector<std::pair<kv::keyspace_id, std::size_t>> by_keyspace; ///< empty without a catalog
  };
  /// The member to forward to; 0 if there is none.
  [[nodiscard]] node_id reachable_leader() const;
  [[nodiscard]] bool passes_on() const { return turn_.loop.now() < passes_on_until_; }
  /// Whether this member leads, or has a stream with room to the leader.
  [[nodiscard]] bool may_send() const;
  void pass_questions();
  void begin_turn();
  /// The write whose turn it is; null if there is none, or if no more may be on their way.
  [[nodiscard]] write_request* next();
  // These deal with the write that next() gave.
  [[nodiscard]] bool has_older_member() const;
  void raise_level(std::uint16_t level);
  [[nodiscard]] bool has_its_level(write_request& r);
  [[nodiscard]] bool copies_fit(write_request& r);
  [[nodiscard]] write_request remove(write_request& r, std::size_t further_cost = 0);
  void send_on(write_request& first);

  [[nodiscard]] command_bytes ahead() const;
  [[nodiscard]] bool may_take() const;
  [[nodiscard]] bool log_has_room(const write_request& r) const;
  [[nodiscard]] bool has_earlier_terms(const applier& state) const;
  [[nodiscard]] bool store_has_room(const write_request& r, const applier& state) const;
  [[nodiscard]] bool exceeds_uncommitted(const write_request& r) const;
  [[nodiscard]] std::size_t ahead_of(kv::keyspace_id id, const applier* state) const;
  [[nodiscard]] bool reserve_reply(write_request& r) const;
  [[nodiscard]] std::uint64_t uncommitted_entries() const;
  [[nodiscard]] coro::time_point gathers_until() const;
  bool forget_applied();
  void refuse_growth();
  void report_revocations() const;
  void append_batch();
  void wait_again(write_request r);

  const turn_context& turn_;
  const write_limits& limits_;
  raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  state_machine& machine_;
  const applier& state_;
  command_log& commands_log_;
  const apply_queues& stores_;
  pending_table& pending_; ///< gets the proposed requests
  time_stamps& stamps_;
  std::array<term, kv::level_max + 1> raised_in_{}; ///< the last term in which this leader saw to each level
  forward_replies replies_;
  forwarder forwards_;
  keyspace_queue<write_request> waiting_; ///< for their turn, or for a leader
  std::deque<write_request> questions_;   ///< those with small answers, which wait only for a leader
  std::vector<write_request> batch_;      ///< proposed at the end of this turn
  command_bytes batch_bytes_;
  std::vector<proposal> commands_; ///< the batch's
  batch_merger merger_;
  batch_rhythm rhythm_;
  std::deque<proposed_batch> proposed_; ///< as leader, and not applied yet
  command_bytes proposed_bytes_;
  keyspace_bytes by_keyspace_; ///< the batch and proposed_, once the cluster has a catalog
  std::vector<std::pair<kv::keyspace_id, std::size_t>> batch_by_keyspace_;
  pending_growth growth_{stores_};
  site_admission sites_{stores_};
  std::uint64_t stored_before_ = 0;                        ///< apply_queues::stored_bytes() when the turn began
  std::size_t queued_before_ = 0;                          ///< apply_queues::queued_bytes() when the turn began
  coro::time_point notices_due_ = coro::time_point::max(); ///< the core holds them back until then; max: it does not
  coro::time_point passes_on_until_;
  bool refused_ = false;   ///< the core takes none now
  bool held_ = false;      ///< see hold()
  bool gathering_ = false; ///< in this turn nothing is taken: see batch_merger
};

} // namespace quorumd::node
