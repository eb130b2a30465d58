#pragma once

#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace quorumd::node {

/// A group as this member's replica knows it.
struct group_standing : client::group_report {
  bool sole_copy = false; ///< see client::status_row
  // By the last applied change of its members that is complete.
  log_index follows; ///< see group_facts
  std::vector<node_id> voters;
};

/// The groups of a node tell each other here how they stand. A cluster with one group posts nothing. From any loop.
class group_board {
 public:
  using standings = std::map<group_id, group_standing>;

  /// The first group's applied roster.
  void post(const roster& members) {
    auto copy = std::make_shared<const roster>(members);
    const std::lock_guard lock(mutex_);
    members_ = std::move(copy);
  }
  void post(group_id group, group_standing now) {
    const std::lock_guard lock(mutex_);
    standings_[group] = std::move(now);
  }

  /// Unlike the standings, this is posted and read in every turn.
  void post_first_leader(node_id id) { first_leader_.store(id.value(), std::memory_order_relaxed); }
  [[nodiscard]] node_id first_leader() const { return node_id(first_leader_.load(std::memory_order_relaxed)); }

  /// See keyspace_directory::may_miss_claims(). A cluster with one group posts this too.
  void post_first_lags(bool lags) { first_lags_.store(lags, std::memory_order_relaxed); }
  [[nodiscard]] bool first_lags() const { return first_lags_.load(std::memory_order_relaxed); }

  /// See leader_gathering.
  void post_gathering(bool on) { is_gathering_ = on; }
  [[nodiscard]] bool is_gathering() const { return is_gathering_; }

  /// Never null.
  [[nodiscard]] std::shared_ptr<const roster> members() const {
    const std::lock_guard lock(mutex_);
    return members_;
  }
  /// Without the groups that have not started here.
  [[nodiscard]] standings groups() const {
    const std::lock_guard lock(mutex_);
    return standings_;
  }

 private:
  mutable std::mutex mutex_; ///< held to copy a few numbers, in the groups' periodic work
  std::shared_ptr<const roster> members_ = std::make_shared<const roster>();
  standings standings_;
  std::atomic<std::uint64_t> first_leader_ = 0;
  std::atomic<bool> first_lags_ = false;
  std::atomic<bool> is_gathering_ = false;
};

} // namespace quorumd::node
