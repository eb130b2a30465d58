#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"
#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"

#include <optional>
#include <string>

namespace quorumd::node {

/// Writes one snapshot at a time while the state goes on, and removes the older ones. Belongs to the group's loop.
class state_saver {
 public:
  state_saver(const turn_context& turn, const hotstuff::crypto& keys, std::size_t slice_bytes, storage::wal& wal,
              const snapshot_folder& folder, applier& state, memory_budget& memory, chain_log& log, snapshot_pace& pace,
              snapshot_owner& owner)
      : turn_(turn)
      , keys_(keys)
      , slice_bytes_(slice_bytes)
      , wal_(wal)
      , folder_(folder)
      , state_(state)
      , memory_(memory)
      , log_(log)
      , pace_(pace)
      , owner_(owner)
      , changed_(turn.loop) {}

  [[nodiscard]] bool busy() const { return busy_; }
  /// Why the last snapshot failed; empty if it did not.
  [[nodiscard]] const std::string& last_failure() const { return last_failure_; }
  /// Without a ledger it is a backup. A common snapshot waits until its block is durable, and then goes to the owner.
  void begin(storage::snapshot_info info, const ledger_state* ledger);
  void log_persisted() { changed_.set(); }
  /// The store is about to go, or is corrupt. The snapshot ends without a word.
  void abandon();
  /// Removes the last snapshot, if there is one and no other is under way.
  void discard();
  /// Whether memory is so scarce that the snapshot in progress must not pause.
  [[nodiscard]] bool hurries() const;

 private:
  [[nodiscard]] coro::task<void> run(storage::snapshot_info info, std::optional<content_digest> sum);
  [[nodiscard]] coro::task<storage::result<void>> write(storage::snapshot_writer* to, content_digest* sum);
  [[nodiscard]] coro::task<void> remove(log_index last);

  const turn_context& turn_;
  const hotstuff::crypto& keys_;
  const std::size_t slice_bytes_;
  storage::wal& wal_;
  const snapshot_folder& folder_;
  applier& state_;
  memory_budget& memory_;
  chain_log& log_;
  snapshot_pace& pace_;
  snapshot_owner& owner_;
  std::string last_failure_;
  coro::event changed_;
  std::optional<snapshot_source> source_;
  wire::byte_buffer block_;
  log_index saved_; ///< the last snapshot; 0: none
  bool busy_ = false;
  bool abandoned_ = false;
};

} // namespace quorumd::node
