#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/worker.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "daemon/protocol/links.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::node {

/// The settings that only a HotStuff member has.
struct charter_options {
  ledger::charter charter; ///< from the operator. It begins the cluster, and counts again if it is newer than the log's
  std::shared_ptr<const hotstuff::crypto> keys;
  hotstuff::public_key own_key{};
  hotstuff::millis timeout{1000};
  std::string backup{}; ///< the file with which the charter begins the cluster; empty: the other members bring it
};

struct hotstuff_options : charter_options {
  wire::local_identity self;
  kv::options store;
  std::size_t waiting_max = 0; ///< writes that wait for a batch
  std::size_t slice_bytes = 0; ///< taken from the store for a snapshot at a time
  std::uint64_t snapshot_rate = 0;
  std::string corrupt; ///< why this node's state was corrupt when it last ran; empty if it was not
  std::function<std::int32_t()> certificate_days;
  std::function<client::links_reply()> links;
};

/// The disk and the network of a HotStuff ordering, and how it tells its node about the members.
struct hotstuff_seams {
  storage::wal& wal;
  snapshot_place snapshots;
  snapshot_place backups;
  wire::peer_sender& transport;
  coro::worker& snapshot_worker;
  /// Ends the stream of a member that has sent an invalid message.
  std::function<void(node_id, const std::string& reason)> refuse;
  /// Only these members may connect from now on.
  std::function<void(log_index serial, const std::vector<wire::member>&)> admit;
  /// Reports that the state is corrupt (why), or sound again (empty). Must survive a restart.
  std::function<void(const std::string& why)> corrupt;
};

/// A hotstuff_ordering lends this to its parts.
struct hotstuff_context : turn_context {
  const hotstuff_options& options;
  const hotstuff_seams& outside;
  state_machine& machine;
  applier& state;

  [[nodiscard]] node_id self() const { return options.self.id; }
  [[nodiscard]] coro::time_point now() const { return loop.now(); }
  [[nodiscard]] std::uint64_t calendar_ms() const { return loop.timers().the_clock().calendar_ms(); }
  [[nodiscard]] disposal leftovers() const { return {loop, outside.snapshot_worker, tasks}; }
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
