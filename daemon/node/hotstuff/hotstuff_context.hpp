#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/worker.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "daemon/protocol/links.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

class block_runner;
class chain_log;
class own_batches;
class peer_lanes;

/// The settings that only a HotStuff member has.
struct charter_options {
  ledger::charter charter; ///< from the operator. It begins the cluster, and counts again if it is newer than the log's
  std::shared_ptr<const hotstuff::crypto> keys;
  hotstuff::public_key own_key{};
  hotstuff::millis timeout{1000};
  std::size_t light_bytes = hotstuff::usual_light_bytes; ///< the simulator lowers it
  std::string backup{}; ///< the file with which the charter begins the cluster; empty: the other members bring it
};

struct hotstuff_options : charter_options {
  wire::local_identity self;
  kv::options store;
  std::size_t waiting_max = 0; ///< writes that wait for a batch
  std::size_t slice_bytes = 0; ///< taken from the store for a snapshot at a time
  std::uint64_t snapshot_rate = 0;
  std::string corrupt; ///< why this node's state was corrupt when it last ran; empty if it was not
};

struct hotstuff_resources : replica_resources {
  snapshot_place backups;
  peer_registry& peers;
};

/// A hotstuff_ordering lends this to its parts.
struct hotstuff_context : turn_context {
  const hotstuff_options& options;
  const hotstuff_resources& outside;
  state_machine& machine;
  applier& state;
  replica_health& health;
  chain_log& log;
  peer_lanes& lanes;
  block_runner& runner;
  own_batches& batches;

  [[nodiscard]] node_id self() const { return options.self.id; }
  [[nodiscard]] coro::time_point now() const { return loop.now(); }
  [[nodiscard]] std::uint64_t calendar_ms() const { return loop.timers().the_clock().calendar_ms(); }
  [[nodiscard]] disposal leftovers() const { return {loop, outside.snapshot_worker, tasks}; }
  /// Runs a job that touches snapshot files.
  template <class F>
  [[nodiscard]] auto on_worker(F job) const {
    return coro::run_on(outside.snapshot_worker, loop, std::move(job));
  }
};

[[nodiscard]] inline std::vector<wire::member> members_of(const ledger::charter& c) {
  std::vector<wire::member> all;
  for (const ledger::charter_member& m : c.members)
    all.push_back({.id = m.id(),
                   .name = m.name,
                   .address = m.address,
                   .key = {reinterpret_cast<const char*>(m.key.data()), m.key.size()}});
  return all;
}

} // namespace quorumd::node
