#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/snapshots/replaced_log.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "daemon/node/state/snapshots/snapshot_transfer.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::node {

/// Receives a snapshot into a file, checks all of it while it builds its outline, and publishes it. Then the core
/// decides whether to install it. The outline replaces the state when the log's record of the snapshot is durable. The
/// whole state is loaded only then, and replaces the outline. Belongs to the group's loop.
class snapshot_installer {
 public:
  snapshot_installer(const turn_context& turn, const snapshot_transfer_options& transfer_options,
                     const kv::options& store_options, raft::core& core, const peer_map& peers,
                     wire::peer_sender& transport, storage::wal& wal, const snapshot_folder& folder,
                     const apply_queues& stores, const applier& state, snapshot_pace& pace, replaced_log& replaced)
      : turn_(turn)
      , transfer_options_(transfer_options)
      , store_options_(store_options)
      , core_(core)
      , peers_(peers)
      , transport_(transport)
      , wal_(wal)
      , folder_(folder)
      , stores_(stores)
      , state_(state)
      , pace_(pace)
      , replaced_(replaced)
      , came_(turn.loop)
      , taken_(turn.loop) {}

  /// Endless: takes chunks as they come. Cancelled to end.
  [[nodiscard]] coro::task<void> run();
  void take(node_id from, wire::snapshot_chunk c);
  void peer_lost(node_id peer);
  /// Tells the sender that this node is still working, and removes files that are not needed any more; called a few
  /// times a second.
  void maintain();

  /// The disk space of the transfer whose sender is still there, if any.
  [[nodiscard]] std::optional<storage::space_claim> claim() const;

  /// The core installs the prepared snapshot. Its state takes over once the write of that number is durable.
  void install(std::uint64_t write_number, const snapshot_mark& mark);
  /// The outline once its write is durable, and later the whole state. Each must replace the state at once.
  [[nodiscard]] std::optional<applier::state> take_installed(std::uint64_t persisted_number);
  /// Drops a prepared state that the core did not install. Call this when all of the core's output was carried out.
  void drop_unwanted();
  /// The state of that index has taken over: earlier snapshots are not needed any more.
  void installed(log_index index);

 private:
  struct arrived {
    node_id from;
    wire::snapshot_chunk chunk;
  };
  struct prepared_state {
    snapshot_mark mark;
    applier::state state;
    std::optional<std::uint64_t> write_number{}; ///< once the core installs it
  };
  struct transfer {
    node_id from;
    std::uint64_t number = 0;
    std::shared_ptr<snapshot_transfer> file;
    std::uint64_t received = 0; ///< the file's figure, which only a job's owner may read
    coro::time_point heard{};   ///< the last chunk
  };
  /// Sent to the sender regularly while a job runs.
  struct sign_of_life {
    node_id to;
    std::uint64_t number = 0;
    std::uint64_t offset = 0;
    coro::time_point said;
  };
  [[nodiscard]] coro::task<void> receive(arrived a);
  [[nodiscard]] coro::task<storage::result<void>> begin(node_id from, wire::snapshot_chunk c);
  [[nodiscard]] coro::task<storage::result<void>> finish(quorumd::term term, node_id leader);
  [[nodiscard]] coro::task<void> hand_over();
  [[nodiscard]] coro::task<void> offer_stock();
  // References: the caller awaits in the same statement.
  [[nodiscard]] coro::task<storage::result<void>> copy_known(const wire::snapshot_chunk& c);
  [[nodiscard]] coro::task<void> refuse(node_id from, const wire::snapshot_chunk& c, storage::error e);
  [[nodiscard]] coro::task<void> remove_useless();
  [[nodiscard]] bool has_useless() const { return installed_ || (unfinished_ && unfinished_ <= core_.commit()); }
  [[nodiscard]] bool passed(const snapshot_mark& mark) const { return mark.index <= core_.commit(); }
  void credit(node_id to, std::uint64_t number, std::uint64_t offset, wire::snapshot_status status, std::string text);

  const turn_context& turn_;
  const snapshot_transfer_options& transfer_options_;
  const kv::options& store_options_;
  raft::core& core_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  const snapshot_folder& folder_;
  const apply_queues& stores_;
  const applier& state_;
  snapshot_pace& pace_;
  replaced_log& replaced_;
  coro::event came_;
  coro::event taken_; ///< prepared_ is gone
  std::deque<arrived> arrived_;
  std::optional<transfer> transfer_;
  /// Blocks of this node's other snapshots, for the current transfer.
  std::shared_ptr<storage::block_stock> stock_;
  node_id stock_for_;      ///< the sender; 0: the transfer has ended
  bool distrusts_ = false; ///< the last transfer was refused, maybe because of the stock
  std::optional<prepared_state> prepared_;
  std::optional<sign_of_life> life_;
  log_index unfinished_; ///< the index of an unfinished transfer's file; 0: none
  log_index installed_;  ///< snapshots below it are to be removed; 0: none
};

} // namespace quorumd::node
