#include "daemon/server/disk_probe.hpp"

#include "daemon/health/member_conditions.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <format>
#include <system_error>

namespace quorumd::daemon {
namespace {

constexpr auto probe_interval = std::chrono::seconds(10);

/// Returns errno, or 0.
int touch_and_sync(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return errno;
  const int error = ::futimens(fd, nullptr) == 0 && ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  return error;
}

/// A lack of space, of files or of rights does not show that the log's next write would fail.
bool is_disk_failure(int error) {
  return error == EIO || error == EROFS || error == ENOENT || error == ESTALE || error == ENODEV || error == ENXIO;
}

} // namespace

/// It runs on a timer, because an idle disk fails without any event.
coro::task<void> disk_probe::run(coro::loop* l, health::board* failures, std::function<std::uint64_t()> writes) {
  int error = 0;
  for (std::uint64_t before = writes();;) {
    co_await l->timers().sleep_for(probe_interval);
    if (const std::uint64_t now = writes(); std::exchange(before, now) != now && !is_disk_failure(error)) continue;
    began_ = clock_.now();
    auto probing = coro::run_on(worker_, *l, [this] { return touch_and_sync(directory_); });
    error = co_await std::move(probing);
    began_ = at_rest;
    failures->post("disk", is_disk_failure(error) ? std::vector{failure(error)} : std::vector<health::condition>());
  }
}

health::condition disk_probe::failure(int error) const {
  return health::failing_disk(
      member_, std::format("It cannot sync the directory of its log: {}.", std::generic_category().message(error)));
}

coro::duration disk_probe::wait() const {
  const coro::time_point began = began_;
  return began == at_rest ? coro::duration() : clock_.now() - began;
}

} // namespace quorumd::daemon
