#pragma once

#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/raft/snapshots/snapshot_context.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "wire/chunk_packing.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Receives a snapshot into a file, checks all of it while it builds the state, and publishes it. Then the core decides
/// whether to install it. The state takes over when the log's record of the snapshot is durable. Belongs to the group's
/// loop.
class snapshot_installer {
 public:
  explicit snapshot_installer(snapshot_context& context)
      : context_(context)
      , came_(context.loop) {}

  /// Endless: takes chunks as they come. Cancelled to end.
  [[nodiscard]] coro::task<void> run();
  void take(node_id from, wire::snapshot_chunk c);
  void peer_lost(node_id peer);
  /// Tells the sender that this node is still working, and removes files that are not needed any more; called a few
  /// times a second.
  void maintain();

  /// Returns the prepared state of the snapshot, which the core installs.
  [[nodiscard]] applier::state take_prepared(const snapshot_mark& mark);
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
  };
  struct transfer {
    node_id from;
    std::uint64_t number = 0;
    snapshot_mark mark;
    std::shared_ptr<storage::snapshot_receiver> receiver;
    wire::chunk_unpacker unpacker; ///< the worker's
  };
  /// Sent to the sender regularly while a job runs.
  struct sign_of_life {
    node_id to;
    std::uint64_t number = 0;
    std::uint64_t offset = 0;
    coro::time_point said;
  };
  using whole_reader = std::unique_ptr<storage::snapshot_reader>;
  [[nodiscard]] coro::task<void> receive(arrived a);
  [[nodiscard]] coro::task<storage::result<void>> begin(node_id from, wire::snapshot_chunk c);
  [[nodiscard]] coro::task<storage::result<void>> finish(quorumd::term term, node_id leader);
  [[nodiscard]] coro::task<void> offer_stock();
  [[nodiscard]] coro::task<void> free_stock();
  // References: the caller awaits in the same statement.
  [[nodiscard]] coro::task<storage::result<void>> copy_known(const wire::snapshot_chunk& c);
  [[nodiscard]] coro::task<storage::result<void>> build(quorumd::term term, storage::snapshot_reader& reader,
                                                        state_builder& builder);
  [[nodiscard]] coro::task<void> abandon();
  [[nodiscard]] coro::task<void> remove_useless();
  [[nodiscard]] bool has_useless() const {
    return installed_ || (unfinished_ && unfinished_ <= context_.consensus.commit());
  }
  [[nodiscard]] bool passed(const snapshot_mark& mark) const { return mark.index <= context_.consensus.commit(); }
  void refuse(node_id from, std::uint64_t number, const storage::error& e);
  void credit(node_id to, std::uint64_t number, std::uint64_t offset, wire::snapshot_status status, std::string text);

  snapshot_context& context_;
  coro::event came_;
  std::deque<arrived> arrived_;
  std::optional<transfer> transfer_;
  /// Blocks of this node's other snapshots, for the current transfer. Used on the worker only.
  std::unique_ptr<storage::block_stock> stock_;
  node_id stock_for_;            ///< the sender; 0: the transfer has ended
  std::vector<std::byte> block_; ///< from the stock, on the worker
  bool distrusts_ = false;       ///< the last transfer was refused, maybe because of the stock
  std::optional<prepared_state> prepared_;
  std::optional<sign_of_life> life_;
  log_index unfinished_; ///< the index of an unfinished transfer's file; 0: none
  log_index installed_;  ///< snapshots below it are to be removed; 0: none
};

} // namespace quorumd::node
