#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/common/members/route_table.hpp"
#include "daemon/node/common/requests/proposer.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/consistency.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/raft/timing/timing_options.hpp"
#include "daemon/node/raft/writes/write_path.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

struct raft_ordering_options : write_limits {
  raft::options raft;
  timing_options timing;
  wire::local_identity self;
  kv::options store;                                         ///< for the state of a received snapshot
  coro::duration answers_held_max = std::chrono::seconds(1); ///< see forwarder
  snapshot_policy snapshots;
  snapshot_transfer_options transfers;
  /// See member_admin::seams. By default no member can be added.
  std::function<node_id(std::string_view, log_index)> id_of = [](std::string_view, log_index) { return node_id(); };
  /// See client::status_row.
  std::function<std::int32_t()> certificate_days = [] { return -1; };
  /// Collects this node's measurements, and calls the receiver on that loop. False: it cannot do that now.
  std::function<bool(coro::loop&, const relayed_receiver&)> measure = [](coro::loop&, const auto&) { return false; };
  /// Describes the copies and the links of this member.
  std::function<client::links_reply()> links = [] { return client::links_reply(); };
  /// Null: this member neither tells nor learns routes.
  std::shared_ptr<route_table> routes;
  roster introduced; ///< the members as the leader named them when this node joined; index 0: it did not join
  node::consistency::options consistency;
  std::string corrupt; ///< why this node's state was corrupt when it last ran; empty if it was not
};

/// The disk and the network of a Raft ordering, and how it tells its node about the members.
struct raft_seams {
  storage::wal& wal;
  snapshot_place snapshots;
  wire::peer_sender& transport;
  coro::worker& snapshot_worker;
  /// Ends the stream of a member whose data directory is not the one on record.
  std::function<void(node_id, const std::string& reason)> refuse;
  /// The members on record, or those to reach, may have changed.
  std::function<void(const membership&, const std::vector<wire::member>& reachable)> members_changed;
  /// Reports that the state is corrupt (why), or sound again (empty). Must survive a restart.
  std::function<void(const std::string& why)> corrupt;
  group_board& board;
  /// For the first group: the board has the members, and this data directory is on record. Further groups may start.
  std::function<void()> groups_known{};
  /// For a further group: whether this replica keeps up with it.
  std::function<bool()> is_current{};
};

/// A raft_ordering lends this to its parts.
struct raft_context : turn_context {
  const raft_ordering_options& options;
  const raft_seams& outside;
  state_machine& machine;
  const applier& state;
  raft::core& core;
  const raft::soft_state& soft; ///< as it was announced last
  peer_map& peers;
  proposer& log;

  [[nodiscard]] bool leads() const { return soft.role == raft::role::leader; }
  /// A late answer to this node's earlier life must name none of the requests of this one.
  [[nodiscard]] std::uint64_t first_id() const {
    return wire::first_id_of(options.raft.group) | options.self.boot.value() >> (is_further() ? 9 : 1) | 1;
  }
  /// Whether a leader with such writes might step down. A write may wait for another one, so half the limit counts.
  [[nodiscard]] bool is_slow(coro::duration write) const {
    return 2 * write > clock.tick() * options.raft.disk_stall_ticks;
  }
  [[nodiscard]] bool is_further() const { return options.raft.group != wire::first_group; }
  [[nodiscard]] bool has_siblings() const { return is_further() || state.members().roster().groups.count > 1; }
};

} // namespace quorumd::node
