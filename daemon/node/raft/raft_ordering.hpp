#pragma once

#include "daemon/node/group/ordering.hpp"
#include "daemon/node/raft/log_driver.hpp"
#include "daemon/node/raft/members/hand_over.hpp"
#include "daemon/node/raft/peer_dispatcher.hpp"
#include "daemon/node/raft/raft_cluster.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/stall_meter.hpp"
#include "daemon/node/raft/writes/write_path.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quorumd::node {

/// Orders commands with a Raft core, and carries out the core's output: messages leave while the log writes,
/// acknowledgements leave when it has written, and committed entries go to the state machine. Belongs to the group's
/// loop.
class raft_ordering final : public ordering, private storage::completion {
 public:
  raft_ordering(const raft_ordering_options& o, raft_resources s, const turn_context& turn, state_machine& machine,
                const raft::initial_state& recovered);

  // For the supervisor, and for the simulator's checks.
  [[nodiscard]] log_driver& log() { return log_; }
  [[nodiscard]] std::uint32_t election_ticks() const {
    return std::max(timing_.patience_ticks(), options_.raft.election_ticks);
  }
  [[nodiscard]] raft::core& core() { return core_; }
  [[nodiscard]] peer_map& peers() { return peers_; }
  [[nodiscard]] const raft::soft_state& soft() const { return soft_; }
  [[nodiscard]] raft_cluster& members() { return cluster_; }
  [[nodiscard]] client::timing_report timing() const { return timing_.report(); }

 private:
  // ordering
  void start() override;
  void stopped() override {
    log_.close();
    outside_.wal.detach(options_.raft.group);
  }
  std::uint32_t begin_turn() override;
  void take(peer_event& e) override { dispatcher_.take(e); }
  void end_input(bool asked) override;
  void maintain() override;
  void propose_writes() override { writes_.propose(); }
  bool proceed() override;
  void end_output() override {
    log_.end_turn();
    snapshots_.installer().drop_unwanted();
    cluster_.lagging().end_turn();
    writes_.hold(cluster_.lagging().awaits_successor());
    cluster_.supervisor().end_output();
  }
  coro::time_point writes_due() override { return std::min(writes_.due(), log_.due()); }
  [[nodiscard]] std::uint32_t idle_ticks() const override;
  departure depart() override;
  void end() override;
  cluster_view& cluster() override { return cluster_; }
  [[nodiscard]] std::size_t reserved_bytes() const override { return writes_.reserved_bytes(); }

  // group_log
  bool propose_for(kv::keyspace_id id, std::span<const kv::command> commands) override;
  void submit(write_request r) override { writes_.add(std::move(r)); }
  void confirm_reads(std::uint64_t number) override;
  void save_commit() override { log_.save_commit(); }
  void applied() override;
  [[nodiscard]] bool has_leader() const override { return bool(soft_.leader); }
  [[nodiscard]] term serving_term() const override { return soft_.serving ? soft_.term : term(); }
  [[nodiscard]] bool leads_and_is_current() const override {
    return soft_.leads() && core_.term_at(state_.applied()) == soft_.term;
  }

  // storage::completion
  void wal_persisted(group_id, raft::write_number up_to) override;
  void wal_failed(const storage::error& e) override { log_.failed(e); }

  void carry_out(raft::ready& r);
  void follow(const raft::soft_state& s);
  void follow_log();
  void follow_state();
  void keep_diverged_log();
  void replace_state(applier::state received);
  [[nodiscard]] bool is_idle_sole_voter() const;
  [[nodiscard]] bool hands_over();
  [[nodiscard]] std::uint64_t lease_clock() const { return turn_.loop.timers().the_clock().boot_us(); }
  [[nodiscard]] coro::duration election_timeout() const { return turn_.clock.tick() * options_.raft.election_ticks; }

  const turn_context turn_;
  const raft_ordering_options options_;
  const raft_resources outside_;
  const log_index recovered_commit_;
  log_position lost_; ///< the end that the log had lost at the start, until the state has passed it
  state_machine& machine_;
  apply_queues& stores_;
  applier& state_;
  raft::core core_;
  raft::soft_state soft_; ///< as it was announced last
  peer_map peers_;
  chunk_arena arena_;
  replica_health health_;

  timing_service timing_;
  raft_cluster cluster_;
  time_stamps stamps_;
  write_path writes_;
  snapshot_service snapshots_;
  log_driver log_;
  peer_dispatcher dispatcher_;
  stall_meter stalls_;

  raft::ready ready_;              ///< the output that is carried out now
  raft::write_number durable_;     ///< the log's last durable write
  std::uint32_t ticks_owed_ = 0;   ///< the core counts these after this turn's messages
  hand_over successors_;           ///< while this member departs
  coro::time_point election_ends_; ///< likewise
};

} // namespace quorumd::node
