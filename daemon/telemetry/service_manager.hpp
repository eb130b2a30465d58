#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::telemetry {

/// Notifies systemd with the protocol of sd_notify(3). Does nothing without systemd.
class service_manager {
 public:
  void ready(const std::string& status);
  /// Tells systemd that a reload has begun. ready() ends it.
  void reloading();
  /// Extends the time limit of the start. Call it repeatedly during recovery.
  void extend_start(std::chrono::microseconds by);
  /// Tells systemd that the daemon is stopping, and how long that may take.
  void stopping(std::chrono::microseconds at_most);
  void alive();
  /// How often to call alive(); empty if the unit has no watchdog.
  [[nodiscard]] std::optional<std::chrono::microseconds> watchdog_interval() const;
};

/// Notifies systemd's watchdog as long as every loop runs its tasks. A disk that hangs does not stop a loop, so it does
/// not trigger the watchdog.
class watchdog {
 public:
  watchdog(service_manager& manager, std::vector<coro::loop*> loops);
  /// Runs on the first loop until it is cancelled.
  [[nodiscard]] coro::task<void> run_feeding(std::chrono::microseconds interval);

 private:
  service_manager& manager_;
  std::vector<coro::loop*> loops_;
  /// The last round that each loop answered. Shared with tasks that may outlive this object.
  std::shared_ptr<std::vector<std::atomic<std::uint64_t>>> answered_;
};

} // namespace quorumd::telemetry
