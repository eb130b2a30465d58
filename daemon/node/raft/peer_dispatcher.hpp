#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/peer_event.hpp"
#include "daemon/node/raft/raft_cluster.hpp"
#include "daemon/node/raft/snapshots/snapshot_service.hpp"
#include "daemon/node/raft/timing/timing_service.hpp"
#include "daemon/node/raft/writes/write_path.hpp"
#include "daemon/node/state/recovery/entry_lender.hpp"
#include "wire/peer_sender.hpp"

#include <utility>

namespace quorumd::node {

/// Hands the messages of the other members to the part that each is for. Belongs to the group's loop.
class peer_dispatcher {
 public:
  peer_dispatcher(const turn_context& turn, coro::duration slow_write, raft::core& core, const raft::soft_state& soft,
                  peer_map& peers, wire::peer_sender& transport, storage::wal& wal, timing_service& timing,
                  write_path& writes, raft_cluster& cluster, snapshot_service& snapshots)
      : turn_(turn)
      , slow_write_(slow_write)
      , core_(core)
      , soft_(soft)
      , peers_(peers)
      , timing_(timing)
      , writes_(writes)
      , cluster_(cluster)
      , snapshots_(snapshots)
      , lender_(wal, transport, turn.tasks) {}

  void take(peer_event& e);

 private:
  void begin_stream(peer_event& e, peer_state& p);
  void end_stream(node_id peer);
  void check_refusal(node_id from, const raft::append_response& refusal);
  void receive(node_id from, wire::raft_message m);
  void receive(node_id from, wire::forward_request m);
  void receive(node_id from, wire::forward_reply m) { writes_.take(from, std::move(m)); }
  void receive(node_id from, const wire::snapshot_credit& m) { snapshots_.sender().take(from, m); }
  void receive(node_id from, wire::snapshot_chunk m) {
    if (!core_.has_withdrawn()) snapshots_.installer().take(from, std::move(m));
  }
  void receive(node_id from, wire::snapshot_known m) {
    if (m.group == core_.group()) snapshots_.sender().take(from, std::move(m));
  }
  void receive(node_id from, const wire::snapshot_order& m) {
    if (m.group == core_.group()) snapshots_.sender().start(from, m);
  }
  void receive(node_id from, const wire::snapshot_report& m) {
    if (m.group == core_.group()) snapshots_.delegation().take(from, m);
  }
  void receive(node_id from, const wire::entry_query& m) {
    if (m.group == core_.group()) lender_.take(from, m);
  }
  void receive(node_id, const wire::entry_answer&) {}     // too late: this node runs
  void receive(node_id, const wire::hotstuff_message&) {} // no member of a Raft cluster sends one
  void receive(node_id from, const wire::status_query& m) { cluster_.take(from, m); }
  void receive(node_id from, const wire::status_answer& m) { cluster_.take(from, m); }
  void receive(node_id from, const wire::relay_request& m) { cluster_.supervisor().take(from, m); }
  void receive(node_id from, const wire::relay_reply& m) { cluster_.supervisor().take(from, m); }

  const turn_context& turn_;
  const coro::duration slow_write_;
  raft::core& core_;
  const raft::soft_state& soft_;
  peer_map& peers_;
  timing_service& timing_;
  write_path& writes_;
  raft_cluster& cluster_;
  snapshot_service& snapshots_;
  entry_lender lender_;
};

} // namespace quorumd::node
