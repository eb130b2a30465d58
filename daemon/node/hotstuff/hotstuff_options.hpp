#pragma once

#include "daemon/ledger/charter.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/group/replica_resources.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/handshake.hpp"

#include <cstddef>
#include <cstdint>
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
