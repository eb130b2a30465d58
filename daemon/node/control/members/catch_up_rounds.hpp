#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <span>
#include <utility>

namespace quorumd::node {

/// Decides whether a learner has caught up with a growing log (thesis §4.2.1). It catches up in rounds: a round ends
/// when the learner has everything that the log held when the round began. After a short round the learner lags by
/// little more than its network distance. A learner also has caught up if it has everything that was committed at the
/// last look, however slow the disks are. Belongs to the group's loop.
class catch_up_rounds {
 public:
  /// Longer than a round trip between continents and a slow write.
  static constexpr coro::duration short_round = std::chrono::seconds(1);

  struct log_state {
    log_index committed;
    log_index end;
  };

  /// Whether the learner has caught up. Its log equals the leader's up to `match`. Called a few times a second.
  [[nodiscard]] bool look(node_id learner, log_index match, log_state log, coro::time_point now) {
    const auto [at, begins] = rounds_.try_emplace(learner, round{.end = log.end, .since = now});
    round& r = at->second;
    const log_index committed_before = std::exchange(r.committed, log.committed);
    if (begins) return false;
    if (match >= r.end) r = {log.end, now, r.end, log.committed, now - r.since <= short_round};
    // A learner that lost its disk has less than before, and one that lags is in a long round.
    const bool near = r.was_short && match >= r.held && now - r.since <= short_round;
    return near || match >= committed_before;
  }
  /// Forgets former learners. One that returns with an empty disk must not be measured against the log of that time.
  void keep_only(std::span<const node_id> learners) {
    std::erase_if(rounds_, [&](const auto& each) { return std::ranges::count(learners, each.first) == 0; });
  }
  /// This node no longer leads.
  void clear() { rounds_.clear(); }

 private:
  struct round {
    log_index end;
    coro::time_point since;
    log_index held;         ///< at the end of the round before
    log_index committed;    ///< at the last look
    bool was_short = false; ///< that round
  };
  std::map<node_id, round> rounds_;
};

} // namespace quorumd::node
