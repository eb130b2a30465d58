#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/net.hpp"
#include "wire/transport.hpp"

#include <chrono>
#include <string>

namespace quorumd::node {

/// A snapshot without which a member cannot start, because its own is damaged and its log begins after it.
struct wanted_snapshot {
  std::string directory; ///< where the snapshots are
  cluster_id cluster;
  group_id group;
  log_index at_least;                ///< the damaged snapshot's index
  wire::transport_options transport; ///< with the member's identity
};

/// Gets such a snapshot from the leader, checks it and publishes it. Snapshots hold only committed entries, and the
/// log's recovery aligns itself with the newest one. Raft does not run meanwhile, so this member does not vote or
/// acknowledge anything. Blocking, with its own loop. `progress` hears bytes. `not_found` if nothing arrives for
/// `patience`.
[[nodiscard]] storage::result<void> fetch_snapshot(const wanted_snapshot& wanted, storage::file_system& files,
                                                   const coro::clock& clock, coro::network& network,
                                                   coro::entropy& entropy, wire::peer_observer& observer,
                                                   const storage::snapshot_progress& progress,
                                                   coro::duration patience = std::chrono::seconds(60));

} // namespace quorumd::node
