#pragma once

#include "consensus/raft/message.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::raft {

/// Numbers the outputs that have something to persist, from 1 without gaps. persisted(n) covers all writes up to n.
using write_number = strong_u64<struct write_number_tag>;

enum class role : std::uint8_t { follower, pre_candidate, candidate, leader };

/// The part of the state that the owner and clients want to know, and that need not survive a restart.
struct soft_state {
  raft::role role = role::follower;
  node_id leader; ///< 0: unknown
  quorumd::term term;
  /// The leader has committed an entry of its own term, so it may serve reads.
  bool serving = false;

  [[nodiscard]] bool leads() const { return role == raft::role::leader; }
  friend bool operator==(const soft_state&, const soft_state&) = default;
};

/// The answer to a read. If ok, serve the read once `index` is applied. Otherwise there is no leader to confirm it, and
/// the read may be tried again.
struct read_state {
  read_context context;
  bool ok = false;
  log_index index;
};

/// Requests entries from the log. The driver answers with loaded() and the same ticket. The answer may hold fewer
/// entries than requested, but at least one, and always starts at `first`.
struct load_request {
  std::uint64_t ticket = 0;
  log_index first;
  log_index last;
  std::size_t bytes_max = 0;
};

/// One output of the core; the driver carries it out in this order:
///   1. hand `messages` to the transport,
///   2. write `hard`, `install` or `entries`, and `commit` as write `number`, sync, and call persisted(number),
///   3. hand `after_persist` to the transport once `number` is durable (at once if number is 0),
///   4. apply `committed` and call applied().
/// `install` and `entries` may both be present: the log starts anew at the mark and the entries follow it.
struct ready {
  write_number number; ///< 0: nothing to persist, and `after_persist` is empty
  std::optional<hard_state> hard;
  /// The log now starts after this mark, which replaces all earlier entries. The snapshot itself is already durable in
  /// its file. The driver swaps the state machine once `number` is durable, then calls applied(index).
  std::optional<snapshot_mark> install;
  /// Entries to append at the index of the first one. They overwrite existing entries from there on.
  std::vector<entry> entries;
  /// A commit index to store with the write, for information only. It never exceeds the entries that this write makes
  /// durable.
  log_index commit;

  std::vector<outgoing> messages;
  std::vector<outgoing> after_persist;

  /// Entries to apply, in order. They follow those of the last output without gaps.
  std::vector<entry> committed;
  std::vector<read_state> reads;
  std::vector<load_request> loads;
  /// Followers that need a snapshot (paper §7): the driver sends one and reports through snapshot_sent().
  std::vector<node_id> snapshots;
  std::optional<soft_state> soft; ///< present when it changed
  bool members = false;           ///< the configuration changed: see core::members() and members_entry()

  /// Empty vectors of earlier appends, which take() reuses. They do not count as output.
  std::vector<std::vector<entry>> recycled;

  /// Clears the output and keeps its memory, including that of its appends.
  void clear();
  [[nodiscard]] bool empty() const;
};

} // namespace quorumd::raft
