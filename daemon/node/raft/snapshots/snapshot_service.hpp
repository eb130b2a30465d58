#pragma once

#include "consensus/types/configuration.hpp"
#include "daemon/node/raft/snapshots/installed_followers.hpp"
#include "daemon/node/raft/snapshots/keyspace_eraser.hpp"
#include "daemon/node/raft/snapshots/snapshot_context.hpp"
#include "daemon/node/raft/snapshots/snapshot_delegation.hpp"
#include "daemon/node/raft/snapshots/snapshot_installer.hpp"
#include "daemon/node/raft/snapshots/snapshot_sender.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "wire/peer_message.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace quorumd::node {

/// Everything about the snapshots of a group: takes them, sends them to members, installs received ones, and lets
/// clients copy them. Owns the parts, which each do one of these. Belongs to the group's loop.
class snapshot_service final : private snapshot_holders {
 public:
  snapshot_service(const snapshot_policy& policy, const snapshot_surroundings& s);

  /// Starts the endless tasks, in the group's task group.
  void start();

  // --- what the core and the log say ---
  /// The member needs a snapshot from this leader.
  void send(node_id to, term of) { delegation_.start(to, of); }
  /// The core installs a snapshot that was received. Its state takes over once the write of that number is durable.
  void install(std::uint64_t write_number, const snapshot_mark& mark);
  /// Lets go of a received state that the core did not want. Call this when all of its output was carried out.
  void drop_unwanted() { installer_.drop_unwanted(); }
  /// The next received state that takes over, if its write is durable.
  [[nodiscard]] std::optional<applier::state> take_installed(std::uint64_t persisted_number);
  /// That state takes over now: nothing refers to the old one any more.
  void replace(applier::state received);
  /// It has taken over.
  void replaced();
  /// The log's durable end has moved.
  void log_persisted() { taker_.log_persisted(); }
  /// The state has moved.
  void applied() { taker_.applied(); }

  // --- members ---
  void take(node_id from, wire::snapshot_chunk m) { installer_.take(from, std::move(m)); }
  /// `leads_in`: the term in which this node leads; 0: it does not.
  void take(node_id from, const wire::snapshot_credit& m, term leads_in);
  void take(node_id from, wire::snapshot_known m) { sender_.take(from, std::move(m)); }
  void take(node_id from, const wire::snapshot_order& m) { sender_.start(from, m); }
  void take(node_id from, const wire::snapshot_report& m) { delegation_.take(from, m); }
  /// A new stream to the member stands: nothing that was begun before has arrived.
  void peer_began(node_id peer);
  void peer_lost(node_id peer);
  void leader_changed() { sender_.stop_all("the leader has changed"); }
  void stop_leading();

  /// The state is corrupt: no snapshot of it may reach anybody.
  void state_lost(const std::string& why);
  /// Called a few times a second.
  void maintain();
  /// Answers the clients that copy a snapshot: the node stops.
  void end() { copies_.end(); }

  [[nodiscard]] snapshot_copies& copies() { return copies_; }
  [[nodiscard]] snapshot_pace& pace() { return pace_; }

 private:
  struct installing {
    std::uint64_t write_number;
    applier::state state;
  };
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const override;
  [[nodiscard]] std::uint64_t intervals() const override { return installed_.intervals(); }
  void renewed() override { sender_.renewed(); }

  snapshot_pace pace_;
  snapshot_context context_;
  snapshot_taker taker_;
  installed_followers installed_;
  snapshot_sender sender_;
  snapshot_delegation delegation_;
  snapshot_installer installer_;
  keyspace_eraser eraser_;
  snapshot_copies copies_;
  std::deque<installing> installing_; ///< until their writes are durable
};

} // namespace quorumd::node
