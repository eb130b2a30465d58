#pragma once

#include "daemon/node/hotstuff/block_runner.hpp"

#include <cstdint>
#include <utility>

namespace quorumd::node {

/// Applies blocks without a loop, and without clients.
class replayer {
 public:
  replayer(applier::state s, ledger_state l, observer& o)
      : state_(std::move(s), false, pending_, sinks_, o)
      , runner_(state_, std::move(l)) {
    state_.audit_after(log_index(number_max));
  }

  /// Stops where a snapshot is due. False if an entry cannot be applied.
  [[nodiscard]] bool run() {
    while (!state_.stopped_at() && (runner_.proceed() || !state_.idle())) (void)state_.proceed(SIZE_MAX / 2);
    state_.free_memory();
    return !state_.stopped_at();
  }
  [[nodiscard]] applier& state() { return state_; }
  [[nodiscard]] block_runner& runner() { return runner_; }

 private:
  sink_set sinks_;
  pending_table pending_{sinks_};
  applier state_;
  block_runner runner_;
};

} // namespace quorumd::node
