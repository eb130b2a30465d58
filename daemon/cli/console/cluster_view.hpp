#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace quorumd::cli {

/// Writes and reads between two looks at the cluster: one point of the charts. Times are in nanoseconds.
struct traffic {
  struct course {
    double per_second = 0;
    std::uint64_t p50 = 0; ///< 0 if there were none
    std::uint64_t p99 = 0;
  };
  std::uint64_t number = 0; ///< from 1 on, without gaps
  std::int64_t unix_ms = 0;
  bool known = false; ///< false if no member answered, and for the first look
  course writes;
  course reads;
};

/// The traffic between two looks. A follower also measures the puts that it forwards, so only the leader's count.
[[nodiscard]] traffic traffic_between(const std::vector<node_sight>& earlier, const std::vector<node_sight>& now);

/// A stage of a put, as in `quorumd latency`. Times are in nanoseconds.
struct put_stage {
  std::string name;    ///< such as put.commit
  std::string of;      ///< for peer.acknowledged: the follower
  bool within = false; ///< it is a part of the commit, and runs in parallel with other parts
  double from = 0;     ///< mean time from the start of the put
  double mean = 0;
  std::uint64_t p50 = 0;
  std::uint64_t p99 = 0;
};
/// The stages in order, measured since `earlier`, or since the node's start if that is null. Empty if there was no put.
[[nodiscard]] std::vector<put_stage> put_stages(const client::metrics_reply& now, const client::metrics_reply* earlier);

/// Asks the members for their state every two seconds, and keeps the traffic of the last ten minutes.
class cluster_view {
 public:
  static constexpr std::chrono::milliseconds interval{2000};
  static constexpr std::size_t points_max = 300;

  cluster_view(command_context& s, fleet& f, std::string cluster_name);

  [[nodiscard]] coro::task<void> look();
  /// Looks once per interval until it is cancelled.
  [[nodiscard]] coro::task<void> run();

  /// An object with the members, the alarms, the stages of a put, and the points after the given number.
  [[nodiscard]] std::string json(std::uint64_t after) const;
  /// Whether the last look found a leader.
  [[nodiscard]] bool has_leader() const { return has_leader_; }

 private:
  struct anchor {
    coro::time_point at;
    std::vector<node_sight> seen; ///< with only the distributions that put_stages() needs
  };
  void keep_anchor();
  void append_put(json_writer& w) const;

  command_context& session_;
  fleet& fleet_;
  const std::string cluster_name_;
  std::vector<node_sight> last_;    ///< the last look that succeeded
  std::vector<node_sight> earlier_; ///< the one before
  coro::time_point last_at_{};
  std::string error_; ///< why the last look failed; empty if it succeeded
  bool has_leader_ = false;
  std::uint64_t looks_ = 0;
  std::deque<traffic> points_;
  std::deque<anchor> anchors_; ///< one for every ten seconds of the last minute, the oldest first
};

} // namespace quorumd::cli
