#include "daemon/server/disk_probe.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>

namespace quorumd::daemon {
namespace {

constexpr auto probe_interval = std::chrono::seconds(10);

/// Only the time counts. The log's next write reports a disk that fails.
bool touch_and_sync(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool is_synced = ::futimens(fd, nullptr) == 0 && ::fsync(fd) == 0;
  ::close(fd);
  return is_synced;
}

} // namespace

coro::task<void> disk_probe::run(coro::loop* l, std::function<std::uint64_t()> writes) {
  for (std::uint64_t before = writes();;) {
    co_await l->timers().sleep_for(probe_interval);
    if (const std::uint64_t now = writes(); std::exchange(before, now) != now) continue;
    began_ = clock_.now();
    auto probing = coro::run_on(worker_, *l, [this] { return touch_and_sync(directory_); });
    co_await std::move(probing);
    began_ = at_rest;
  }
}

coro::duration disk_probe::wait() const {
  const coro::time_point began = began_;
  return began == at_rest ? coro::duration() : clock_.now() - began;
}

} // namespace quorumd::daemon
