#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/raft/snapshots/installed_followers.hpp"
#include "daemon/node/raft/snapshots/keyspace_eraser.hpp"
#include "daemon/node/raft/snapshots/log_shipper.hpp"
#include "daemon/node/raft/snapshots/replaced_log.hpp"
#include "daemon/node/raft/snapshots/snapshot_delegation.hpp"
#include "daemon/node/raft/snapshots/snapshot_installer.hpp"
#include "daemon/node/raft/snapshots/snapshot_sender.hpp"
#include "daemon/node/raft/snapshots/snapshot_taker.hpp"
#include "daemon/node/raft/snapshots/tenant_backups.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Everything about the snapshots of a group: takes them, sends them to members, installs received ones, and lets
/// clients copy them. Owns the parts, which each do one of these, and handles the events that concern several of them.
/// Belongs to the group's loop.
class snapshot_service final : private snapshot_holders {
 public:
  snapshot_service(const turn_context& turn, const raft_ordering_options& options, const raft_resources& outside,
                   raft::core& core, const raft::soft_state& soft, const peer_map& peers, state_machine& machine,
                   const std::vector<node_id>& witnesses);

  /// Starts the endless tasks, in the group's task group.
  void start();

  /// A state from the installer takes over now: nothing refers to the old one any more.
  void replace(applier::state received);
  /// It has taken over.
  void replaced();

  // --- members ---
  /// A new stream to the member stands: nothing that was begun before has arrived.
  void peer_began(node_id peer);
  void peer_lost(node_id peer);
  void stop_leading();

  /// The state is corrupt: no snapshot of it may reach anybody.
  void state_lost(const std::string& why);
  /// Called a few times a second.
  void maintain();

  [[nodiscard]] snapshot_taker& taker() { return taker_; }
  [[nodiscard]] snapshot_sender& sender() { return sender_; }
  [[nodiscard]] snapshot_delegation& delegation() { return delegation_; }
  [[nodiscard]] snapshot_installer& installer() { return installer_; }
  [[nodiscard]] snapshot_copies& copies() { return copies_; }
  [[nodiscard]] tenant_backups& backups() { return backups_; }
  [[nodiscard]] log_shipper& shipper() { return shipper_; }

 private:
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const override;
  [[nodiscard]] std::uint64_t intervals() const override { return installed_.intervals(); }
  void renewed() override { sender_.renewed(); }
  [[nodiscard]] std::optional<storage::space_claim> receiving() const override { return installer_.claim(); }

  const turn_context& turn_;
  const snapshot_folder folder_;
  apply_queues& stores_;
  const applier& state_;
  snapshot_taker taker_;
  installed_followers installed_;
  snapshot_sender sender_;
  snapshot_delegation delegation_;
  replaced_log replaced_;
  snapshot_installer installer_;
  keyspace_eraser eraser_;
  snapshot_copies copies_;
  tenant_backups backups_;
  log_shipper shipper_;
};

} // namespace quorumd::node
