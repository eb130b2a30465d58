#pragma once

#include "consensus/hotstuff/outbox.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/task.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {

/// A block in the journal.
struct journal_place {
  log_index index;
  std::pair<hotstuff::epoch_number, hotstuff::round> at;
  hotstuff::digest id{};
};

/// The extent of the log and of the journal at the start.
struct log_positions {
  hotstuff::block_height first{1};
  hotstuff::block_height last;
  std::pair<hotstuff::epoch_number, hotstuff::round> last_at; ///< the place of that block
  log_index journal_last;
  std::deque<journal_place> journaled;
};

/// A HotStuff member's two groups of the WAL. The journal has the signer's state, and the blocks that got its vote. The
/// log has the committed blocks. Both only grow at their ends. Belongs to the group's loop.
class chain_log {
 public:
  chain_log(storage::wal& wal, const hotstuff::crypto& tools, log_positions from)
      : wal_(wal)
      , tools_(tools)
      , at_(std::move(from))
      , durable_(at_.last)
      , durable_at_(at_.last_at)
      , journal_start_(at_.journal_last) {}

  /// The block waits for flush(), because a sync of its own would delay the next vote.
  void append(hotstuff::committed_block b);
  /// The log comes first if the journal lacks one of its blocks, or has left their epoch.
  void write(const hotstuff::journal_write& w);
  /// Submits the waiting blocks, and drops the part of the journal that the log has made needless.
  void flush();
  void persisted(group_id group, std::uint64_t number);
  /// The log begins again after a received snapshot. A damaged log may also go back to one.
  void install(const snapshot_mark& mark);
  /// A durable snapshot covers the mark. The log keeps the blocks from `keep` on.
  void shorten(const snapshot_mark& mark, hotstuff::block_height keep);

  [[nodiscard]] hotstuff::block_height first() const { return at_.first; }
  [[nodiscard]] hotstuff::block_height durable() const { return durable_; }
  [[nodiscard]] bool has_unwritten() const { return unwritten_ != 0; }
  /// Enough blocks after that height for an answer. Nothing: only the disk has them.
  [[nodiscard]] std::optional<std::vector<hotstuff::committed_block>> recent_after(hotstuff::block_height after) const;
  /// The same from the disk. Empty if the log no longer has them.
  [[nodiscard]] coro::task<storage::result<std::vector<hotstuff::committed_block>>>
  read_after(hotstuff::block_height after);

 private:
  struct log_write {
    std::uint64_t number = 0;
    hotstuff::block_height last;
    std::pair<hotstuff::epoch_number, hotstuff::round> last_at;
  };

  void submit(storage::write w);

  storage::wal& wal_;
  const hotstuff::crypto& tools_;
  log_positions at_;
  hotstuff::block_height durable_;
  std::pair<hotstuff::epoch_number, hotstuff::round> durable_at_;
  std::deque<hotstuff::committed_block> recent_; ///< up to the last; all that are not durable
  std::size_t recent_bytes_ = 0;
  std::size_t unwritten_ = 0; ///< the last so many of them
  std::size_t unwritten_bytes_ = 0;
  std::deque<log_write> writes_;
  std::uint64_t numbered_ = 0;
  std::deque<std::pair<std::uint64_t, log_index>> states_; ///< writes of the journal, and their last entries
  log_index durable_state_;
  log_index journal_start_; ///< the journal was last shortened up to here
};

} // namespace quorumd::node
