#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/common/members/route_table.hpp"
#include "daemon/node/group/replica_resources.hpp"
#include "daemon/node/raft/timing/timing_options.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/handshake.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace quorumd::node {

struct write_limits {
  std::size_t waiting_max = 65'536; ///< requests that wait for a leader
  /// Bytes of commands that are on their way at a time: proposed and not applied, or forwarded and not answered. Enough
  /// to keep the disks busy; the others wait for their turn.
  std::size_t ahead_bytes_max = std::size_t{4} * 1024 * 1024;
  std::size_t bulk_ahead_bytes_max = std::size_t{1} * 1024 * 1024; ///< likewise, of bulk
  /// Likewise, for each keyspace of a cluster that has several. It includes the keyspace's queue of committed entries.
  std::size_t keyspace_ahead_bytes_max = std::size_t{1} * 1024 * 1024;
};

/// When a snapshot is due: after so many bytes of log or so many entries, whichever comes first. A large state also
/// waits until the log has twice its size. Otherwise the cost of snapshots for each write would grow with the state.
/// On a small volume, a snapshot is due when the log has used half of its space.
struct snapshot_policy {
  std::uint64_t every_bytes = std::uint64_t{256} * 1024 * 1024; ///< several times that is kept during transfers
  std::uint64_t every_entries = 1'000'000;
  std::uint64_t large_state_bytes = std::uint64_t{128} * 1024 * 1024;
  std::uint64_t trailing_entries = 10'000; ///< kept in the log for followers that were briefly absent
  std::uint64_t trailing_bytes = std::uint64_t{64} * 1024 * 1024; ///< likewise, on the disk
  std::size_t slice_bytes = std::size_t{256} * 1024;              ///< taken from the store at a time
  std::uint64_t rate = 0; ///< bytes a second for writing or receiving one; 0: as the disk allows
  /// A different number for each member, so that they take snapshots at different times: up to a quarter of the
  /// interval earlier. 0: never earlier.
  std::uint64_t stagger = 0;
  bool uses_tls = false; ///< see storage::snapshot_info
  /// Until the next try after a failure.
  coro::duration retry_after = std::chrono::seconds(5);
  /// How long the log is kept for an archiver without progress. That also delays the erasure of a deleted keyspace.
  coro::duration archiver_timeout = std::chrono::minutes(5);
};

struct consistency_options {
  coro::duration every = std::chrono::seconds(10); ///< between two comparisons of the states; 0: never
};

/// A new member's number, by its name (or its address while it has none) and by the last change of the members. So a
/// member that is added again gets a new one. 0 if the text can be neither a name nor an address.
using member_numbering = std::function<node_id(std::string_view, log_index)>;

struct raft_ordering_options : write_limits {
  raft::options raft;
  timing_options timing;
  wire::local_identity self;
  kv::options store;                                         ///< for the state of a received snapshot
  coro::duration answers_held_max = std::chrono::seconds(1); ///< see forwarder
  coro::duration gather_max{};                               ///< see spare_follower; 0: every append is written at once
  snapshot_policy snapshots;
  snapshot_transfer_options transfers;
  member_numbering id_of = [](std::string_view, log_index) { return node_id(); };
  /// Null: this member neither tells nor learns routes.
  std::shared_ptr<route_table> routes;
  roster introduced; ///< the members as the leader named them when this node joined; index 0: it did not join
  consistency_options consistency;
  std::string corrupt; ///< why this node's state was corrupt when it last ran; empty if it was not
};

struct raft_resources : replica_resources {
  group_board& board;
};

} // namespace quorumd::node
