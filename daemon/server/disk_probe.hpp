#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "daemon/health/board.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace quorumd::daemon {

/// Finds a disk that hangs or fails while the log is idle: it sets a directory's time, and syncs it. That needs no
/// space, and leaves the log alone.
class disk_probe {
 public:
  disk_probe(std::string member, std::string directory, const coro::clock& c)
      : member_(std::move(member))
      , directory_(std::move(directory))
      , clock_(c) {}

  /// Runs until it is cancelled. `writes` grows while the log measures the disk itself.
  [[nodiscard]] coro::task<void> run(coro::loop* l, health::board* failures, std::function<std::uint64_t()> writes);
  /// How long the probe in flight has waited. From any thread.
  [[nodiscard]] coro::duration wait() const;

 private:
  static constexpr coro::time_point at_rest = coro::time_point::max();

  [[nodiscard]] health::condition failure(int error) const;

  const std::string member_;
  const std::string directory_;
  const coro::clock& clock_;
  std::atomic<coro::time_point> began_ = at_rest;
  coro::thread_worker worker_{"probe"};
};

} // namespace quorumd::daemon
