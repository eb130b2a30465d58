#pragma once

#include "coro/clock.hpp"

namespace quorumd::sim {

/// Clients or operators that a run has beside its usual clients. They may write any key outside "k" to "l". A workload
/// outlives the client_host and all processes.
class workload {
 public:
  virtual ~workload() = default;
  /// The faults have begun. Its tasks on the client_host begin nothing new after that time.
  virtual void start(coro::time_point until) = 0;
  /// All faults are healed, and those tasks have ended. It makes its last checks, and leaves the cluster idle.
  virtual void finish() {}
  /// After every step of the scheduler.
  virtual void after_step() {}
  /// The run has ended, perhaps early. It ends its own clusters and processes.
  virtual void shut_down() {}
};

} // namespace quorumd::sim
