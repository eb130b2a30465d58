#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/worker.hpp"
#include "daemon/node/common/members/process_reports.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/transport.hpp"

#include <string>

namespace quorumd::node {

/// A node lends these to the ordering of a group, whatever its protocol.
struct replica_resources {
  const wire::local_identity& self;
  std::string data_dir;
  storage::wal& wal;
  snapshot_place snapshots;
  wire::peer_sender& transport;
  coro::worker& snapshot_worker;
  const process_reports& reports;
};

} // namespace quorumd::node
