#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace quorumd::daemon {

/// Finds a disk that hangs while the log is idle: it sets a directory's time, and syncs it. That needs no space, and
/// leaves the log alone.
class disk_probe {
 public:
  disk_probe(std::string directory, const coro::clock& c)
      : directory_(std::move(directory))
      , clock_(c) {}

  /// Runs until it is cancelled. `writes` grows while the log measures the disk itself.
  [[nodiscard]] coro::task<void> run(coro::loop* l, std::function<std::uint64_t()> writes);
  /// How long the probe in flight has waited. From any thread.
  [[nodiscard]] coro::duration wait() const;

 private:
  static constexpr coro::time_point at_rest = coro::time_point::max();

  const std::string directory_;
  const coro::clock& clock_;
  std::atomic<coro::time_point> began_ = at_rest;
  coro::thread_worker worker_{"probe"};
};

} // namespace quorumd::daemon
