#pragma once

#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/control/group_options.hpp"
#include "daemon/node/control/group_set.hpp"
#include "daemon/node/group/group.hpp"
#include "daemon/node/hotstuff/hotstuff_ordering.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/raft/raft_ordering.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"
#include "wire/transport.hpp"

#include "daemon/node/control/environment.hpp"
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::node {

class control_plane;

/// The settings of a node.
struct node_options {
  std::string data_dir;
  std::string admin_socket{}; ///< relative to data_dir
  wire::local_identity self;  ///< the node sets incarnation and boot id; its members begin the cluster
  /// For a node that joins a cluster: the members as the leader named them. Used when the directory is created.
  std::optional<introduction> joined;
  wire::transport_options transport;
  storage::wal_options wal;
  std::optional<charter_options> hotstuff; ///< nothing: the cluster uses Raft
  group_options group;                     ///< the node sets self, seed and members
  std::uint64_t memory_bytes = 0;          ///< the limit of the process; 0: none
  std::size_t recovery_threads = 1;        ///< see recovery_options
  /// The node ends if it has no history yet, and another member knows an earlier data directory of it.
  bool ends_if_started_before = false;
};

/// One member of a cluster: its data directory, log, groups, and the streams to the other members.
///
/// Call open(), start(), and stop(). A node that was started must be stopped before it is destroyed.
class node {
 public:
  /// Recovers the data directory; see node_recovery. Blocking, before the loops run anything of this node.
  [[nodiscard]] static storage::result<std::unique_ptr<node>>
  open(node_options o, environment s, const recovery_progress& progress = {}, peer_repair* repair = nullptr);
  ~node();

  /// Listens for the other members, dials them and runs the group. On the network loop. An error says why it cannot
  /// listen.
  [[nodiscard]] coro::task<boost::system::result<void>> start();
  /// Hands leadership over and waits for requests under way, for `grace` at most. Then it answers the rest, makes the
  /// log durable, and ends the streams. Nobody may submit any more. On the network loop.
  [[nodiscard]] coro::task<void> stop(coro::duration grace);
  /// Replaces node_options::memory_bytes. From any thread.
  void set_memory_limit(std::uint64_t bytes) { options_.group.memory->heap().set_limit(bytes); }
  [[nodiscard]] memory_budget& memory() const { return *options_.group.memory; }
  [[nodiscard]] health::board& conditions() const { return *options_.group.conditions; }

  // --- from any loop ---
  /// The first group, which is the way to `default`.
  [[nodiscard]] group& the_group() const { return groups_->first(); }
  /// See keyspace_host.
  void call(std::move_only_function<void(keyspace&)> f) const { the_group().call(std::move(f)); }
  [[nodiscard]] const wire::local_identity& self() const { return options_.self; }
  [[nodiscard]] const keyspace_directory& keyspaces() const { return *groups_; }
  [[nodiscard]] const group_set& groups() const { return *groups_; }
  [[nodiscard]] const group_board& board() const { return groups_->board(); }
  /// See keyspace.
  [[nodiscard]] bool is_joining() const;
  /// How the members in the log differ from those of the configuration file, in words; empty if they do not.
  [[nodiscard]] const std::string& members_differ() const { return members_differ_; }
  [[nodiscard]] coro::endpoint peer_endpoint() const { return transport().listening(); }
  [[nodiscard]] coro::loop& group_loop() const { return outside_.group_loop; }
  [[nodiscard]] coro::loop& network_loop() const { return outside_.network_loop; }
  /// On the group's loop.
  [[nodiscard]] coro::task<bool> catch_up(coro::duration at_most) const { return groups_->catch_up(at_most); }
  /// Grows whenever any group applies entries.
  [[nodiscard]] std::uint64_t applied_in_all_groups();
  [[nodiscard]] keyspace& the_keyspace() const { return the_group().the_keyspace(); }
  [[nodiscard]] raft_ordering& the_raft() const;
  [[nodiscard]] control_plane& the_control_plane() const;
  [[nodiscard]] const hotstuff_ordering& the_hotstuff() const;
  [[nodiscard]] storage::wal& log() { return *wal_; }
  /// On the network loop.
  [[nodiscard]] wire::transport& transport() const { return streams_->transport(); }

 private:
  node(node_options o, environment s);
  [[nodiscard]] recovery_options recovery() const;
  [[nodiscard]] storage::result<void> recover(const recovery_progress& progress, peer_repair* repair);
  [[nodiscard]] storage::result<void> recover_hotstuff(const recovery_progress& progress);
  [[nodiscard]] storage::result<void> connect(wire::local_identity self);
  coro::task<void> run_group();
  coro::task<void> release_transport();
  coro::task<void> end_groups();

  // Never change after open().
  node_options options_;
  const environment outside_;
  std::unique_ptr<storage::data_directory> directory_;
  std::string members_differ_;
  bool replays_records_ = false; ///< the log may record data directories that the snapshot lacks

  std::unique_ptr<storage::wal> wal_;
  std::unique_ptr<peer_streams> streams_;
  std::unique_ptr<group_set> groups_;
};

} // namespace quorumd::node
