#pragma once

#include "daemon/node/group/ordering.hpp"
#include "daemon/node/hotstuff/hotstuff_cluster.hpp"
#include "daemon/node/hotstuff/hotstuff_recovery.hpp"
#include "daemon/node/hotstuff/own_annex.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace quorumd::node {

/// Orders commands with a HotStuff core. This member signs the commands of its own clients, and answers them from its
/// own state. No member's word counts alone, so the keyspace never leads. Belongs to the group's loop.
class hotstuff_ordering final : public ordering, private storage::completion, private peer_lanes::handler {
 public:
  hotstuff_ordering(hotstuff_options o, hotstuff_resources s, const turn_context& turn, state_machine& machine,
                    hotstuff_start from);

  // For the simulator's checks.
  [[nodiscard]] const core_driver& driver() const { return driver_; }
  [[nodiscard]] const block_runner& runner() const { return runner_; }
  [[nodiscard]] const hotstuff_snapshots& snapshots() const { return snapshots_; }

 private:
  // ordering
  void start() override;
  void stopped() override;
  std::uint32_t begin_turn() override;
  void take(peer_event& e) override;
  void end_input(bool asked) override;
  void maintain() override;
  void propose_writes() override {} // the turn's reads join the batch, so it is signed in proceed()
  bool proceed() override;
  void end_output() override { cluster_.follow(); }
  coro::time_point writes_due() override;
  [[nodiscard]] std::uint32_t idle_ticks() const override;
  departure depart() override;
  void end() override;
  cluster_view& cluster() override { return cluster_; }
  [[nodiscard]] std::size_t reserved_bytes() const override { return 0; }

  // group_log
  bool propose_for(kv::keyspace_id, std::span<const kv::command>) override { return false; }
  void submit(write_request r) override { writes_.add(std::move(r)); }
  void confirm_reads(std::uint64_t number) override;
  void save_commit() override { log_.flush(); }
  void applied() override {}
  [[nodiscard]] bool has_leader() const override { return turn_.leader.known(); }
  [[nodiscard]] term serving_term() const override { return {}; }
  [[nodiscard]] bool leads_and_is_current() const override { return false; }

  // storage::completion
  void wal_persisted(group_id group, raft::write_number up_to) override;
  void wal_failed(const storage::error& e) override;

  // peer_lanes::handler
  void handle(node_id from, wire::peer_message& m) override;
  [[nodiscard]] bool has_room() const override;

  void take_clock(node_id from, const clock_message& m);
  void read_clock();
  [[nodiscard]] coro::time_point clock_due() const;
  [[nodiscard]] coro::time_point batch_due();
  bool send_batch();

  const hotstuff_options options_;
  const hotstuff_resources outside_;
  replica_health health_;
  const turn_context& turn_;
  memory_budget& memory_;
  chain_log log_;
  peer_lanes lanes_;
  own_writes writes_;
  cluster_clock clock_;
  own_batches batches_;
  receipt_signer signer_;
  receipt_collector receipts_;
  block_runner runner_;
  core_driver driver_;
  pledge_board pledges_;
  own_annex annex_;
  state_repair repair_;
  hotstuff_snapshots snapshots_;
  hotstuff_cluster cluster_;

  bool has_input_ = false;   ///< the core has yet to act in this turn
  coro::time_point sent_at_; ///< this member's last batch
  std::optional<coro::time_point> leaves_by_;
};

} // namespace quorumd::node
