#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "daemon/node/state/revision_ages.hpp"

#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::node {

/// Automatic compaction spares the state before a mass deletion within these limits, and those of quota and memory.
struct deletion_grace {
  kv::unix_seconds length_s = 0;
  std::uint64_t stores_bytes_max = UINT64_MAX; ///< the keyspaces' quotas may exceed the machine's memory
  std::uint64_t volume_bytes_max = UINT64_MAX; ///< likewise for the volume, which counts values at their full size
};

/// Keeps the history of the store within the cluster's settings, and within what the keys leave of quota and memory.
/// The leader proposes compactions; every member then frees what was compacted, a little in each turn. Belongs to the
/// group's loop.
class history_limits {
 public:
  /// The limit of revisions applies at the interval `count_every`, or with 0 all the time.
  history_limits(coro::loop& loop, applier& state, command_log& log, coro::duration count_every = {},
                 std::shared_ptr<const memory_budget> memory = std::make_shared<memory_budget>(),
                 deletion_grace grace = {})
      : loop_(loop)
      , state_(state)
      , log_(log)
      , memory_(std::move(memory))
      , count_every_(count_every)
      , grace_(grace)
      , count_at_(loop.now() + count_every) {}

  /// Notes how old the revisions are, on every member: the next leader continues from there. Called a few times a
  /// second.
  void note_age();
  /// As leader: proposes a compaction if one is due.
  void compact();
  /// Whether puts wait for a compaction, so that compact() should not wait for the next periodic call.
  [[nodiscard]] bool blocks_puts() const;
  /// The mass deletion for which the last compact() has put off a compaction; 0: none.
  [[nodiscard]] revision spared() const { return spared_; }
  /// A store that is short of space compacts even its newest revisions. A watcher may need a round trip or a turn to
  /// get them. So this member retains each revision for some seconds while it has watchers, and memory.
  void retain_recent(coro::time_point now, bool has_watchers);
  /// Frees some of what was compacted, and then empties sparse pages. It takes that long at most, unless memory is
  /// short. Whether more remains.
  [[nodiscard]] bool free_some(coro::duration at_most);
  /// This node no longer leads.
  void stop_leading() {
    proposed_.reset();
    spared_ = {};
  }

 private:
  [[nodiscard]] std::optional<kv::time_span> oldest_in_grace(revision after, kv::unix_seconds now_s);
  [[nodiscard]] revision spare_deleted(revision due);
  /// The history that the store may have while the use of quota and memory stays within that share.
  [[nodiscard]] std::uint64_t history_within(std::uint64_t sixteenths) const;

  coro::loop& loop_;
  applier& state_;
  command_log& log_;
  const std::shared_ptr<const memory_budget> memory_;
  const coro::duration count_every_;
  const deletion_grace grace_;
  coro::time_point count_at_;
  revision_ages ages_;
  coro::time_point watched_until_;
  coro::time_point sample_at_;
  revision sampled_;                 ///< the store's revision at the last sample; 0: nothing is retained
  std::optional<revision> proposed_; ///< while this node leads
  revision spared_;
  std::map<revision, kv::unix_seconds> first_seen_; ///< mass deletions without a time
};

} // namespace quorumd::node
