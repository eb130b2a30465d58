#pragma once

#include "daemon/node/hotstuff/member_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// The group of a HotStuff member's log and snapshots. There an index is a block's height, and a term is an epoch.
inline constexpr group_id chain_group{1};

/// The hash of the store after a block.
struct block_mark {
  hotstuff::block_height height;
  std::uint64_t hash = 0;
  friend bool operator==(const block_mark&, const block_mark&) = default;
};

/// Turns committed blocks into entries for the applier: one for each command of a counted batch. At the end of a block
/// it adds the cluster's own commands, which end leases and sessions, and compact. All members get the same entries.
class block_runner {
 public:
  class listener {
   public:
    virtual ~listener() = default;
    /// The batch's commands have the indexes from `first` on.
    virtual void batch_begins(const hotstuff::batch& b, log_index first, term of) = 0;
    virtual void batch_applied(const hotstuff::batch& b) = 0;
  };

  /// Without a ledger, the member waits for its first snapshot.
  block_runner(applier& state, std::optional<ledger_state> ledger, std::vector<listener*> listeners = {});

  /// Gives the store its first settings. A backup's users are turned off, and its leases end with the first block.
  void begin_cluster();
  void push(hotstuff::block_ref b);
  /// Takes the next step, once the applier has finished the last. False if there is none.
  [[nodiscard]] bool proceed();
  /// All members take a snapshot of this state. Nothing proceeds before snapshot_begun().
  [[nodiscard]] bool wants_snapshot() const { return wants_snapshot_; }
  void snapshot_begun() { wants_snapshot_ = false; }
  /// A snapshot has replaced the store, and every block that waits.
  void replace(ledger_state s);

  [[nodiscard]] const std::optional<ledger_state>& ledger() const { return ledger_; }
  /// The runner is useless afterwards.
  [[nodiscard]] ledger_state release() { return std::move(*ledger_); }
  /// The last entry that the applier has got.
  [[nodiscard]] log_index last_entry() const { return std::max(last_added_, state_.applied()); }
  [[nodiscard]] std::size_t backlog_bytes() const { return backlog_bytes_; }
  /// After every 64th of the latest blocks, and after the last.
  [[nodiscard]] const std::deque<block_mark>& marks() const { return marks_; }

 private:
  enum class stage : std::uint8_t { batches, settings, usage, compaction, end };
  struct under_way {
    std::shared_ptr<const ledger::charter> rights; ///< the charter before the block
    ledger::book::outcome outcome;
    std::size_t next = 0; ///< an index into the counted batches
    stage at = stage::batches;
    std::optional<std::string> recounted{}; ///< how far a new charter's count of the keys has come
  };

  void add(proposal p);
  void add(const kv::command& c, const kv::caller& by = {});
  void add_settings();
  void begin_charter();
  void shorten_holdings();
  void add_compaction();
  void add_batch(const hotstuff::batch_ref& b);
  [[nodiscard]] bool add_ends();
  void finish_block();

  applier& state_;
  std::optional<ledger_state> ledger_;
  const std::vector<listener*> listeners_;
  member_rules rules_;
  std::deque<hotstuff::block_ref> blocks_;
  std::size_t backlog_bytes_ = 0;
  std::optional<under_way> first_; ///< the first of those blocks
  hotstuff::batch_ref running_;
  chunk_arena arena_;
  std::vector<entry> entries_; ///< not yet given to the applier
  log_index last_added_;
  bool wants_snapshot_ = false;
  std::deque<block_mark> marks_;
};

/// A member's first counted batch records this for its data directory (see readiness).
[[nodiscard]] inline incarnation recorded_for(node_id member) {
  return incarnation(member.value());
}

} // namespace quorumd::node
