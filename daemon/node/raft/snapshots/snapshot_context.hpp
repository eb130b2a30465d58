#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/fatal.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "coro/worker.hpp"
#include "daemon/node/common/measuring/group_metrics.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/raft/snapshots/consensus_view.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "metrics/histogram.hpp"
#include "wire/peer_sender.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// The surroundings of a group's snapshots. Everything belongs to the group's loop.
struct snapshot_surroundings {
  snapshot_place place;
  coro::loop& loop;
  coro::worker& worker; ///< for everything that touches a file
  coro::task_group& tasks;
  consensus_view& consensus;
  applier& state; ///< the keyspace `default`
  apply_queues& queues;
  storage::wal& wal;
  wire::peer_sender& transport;
  node::observer& observer;
  coro::fatal_hook& fatal;
  coro::event& wake; ///< the group has something to do
  const peer_map& peers;
  const std::vector<node_id>& witnesses;
  const std::string& corrupt; ///< why this node's state is corrupt; empty if it is not
  snapshot_transfer_options transfers;
  kv::options store;          ///< for the store that a received snapshot becomes
  metrics::histogram& slices; ///< time for a slice of records
  snapshot_traffic& sent;
  bool witness = false; ///< this node has no data
};

/// Shared by the parts of snapshot_service.
struct snapshot_context : snapshot_surroundings {
  snapshot_pace& pace; ///< for everything that is written

  [[nodiscard]] bool is_witness(node_id id) const {
    return std::find(witnesses.begin(), witnesses.end(), id) != witnesses.end();
  }

  [[nodiscard]] disposal leftovers() const { return {loop, worker, tasks}; }
};

} // namespace quorumd::node
