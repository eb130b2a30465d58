#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <chrono>
#include <deque>

namespace quorumd::node {

/// Remembers the commit index of a few seconds ago. A number of entries does not tell whether a member lags, because
/// it depends on the load. Their age does.
class commit_history {
 public:
  explicit commit_history(log_index recovered)
      : earlier_(recovered) {}

  /// Called a few times a second.
  void record(log_index commit, coro::time_point now) {
    if (recent_.empty() || now - recent_.back().at >= std::chrono::milliseconds(500)) recent_.push_back({now, commit});
    for (; now - recent_.front().at >= std::chrono::seconds(client::serious_backlog_s); recent_.pop_front())
      earlier_ = recent_.front().commit;
  }
  /// See client::status_row::earlier_commit.
  [[nodiscard]] log_index earlier() const { return earlier_; }

 private:
  struct sample {
    coro::time_point at;
    log_index commit;
  };
  std::deque<sample> recent_; ///< the newest one is always too young to leave
  log_index earlier_;
};

} // namespace quorumd::node
