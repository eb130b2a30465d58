#pragma once

#include "coro/task.hpp"
#include "daemon/health/board.hpp"
#include "daemon/node/node.hpp"

namespace quorumd::daemon {

/// Assesses the cluster every few seconds, so that the metric, the log and each condition's start need no client that
/// asks. It also posts the conditions of the links. Belongs to the first group's loop.
class health_monitor {
 public:
  health_monitor(node::node& n, health::board& b)
      : node_(n)
      , board_(b) {}

  /// Runs until it is cancelled.
  [[nodiscard]] coro::task<void> run();
  /// A member that stops sees conditions that only its stop causes.
  void stop() { is_stopped_ = true; }

 private:
  void assess(const std::vector<client::status_row>& rows);

  node::node& node_;
  health::board& board_;
  bool is_asking_ = false;
  bool is_stopped_ = false;
};

} // namespace quorumd::daemon
