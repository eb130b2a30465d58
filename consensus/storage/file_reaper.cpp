#include "consensus/storage/file_reaper.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>

namespace quorumd::storage {
namespace {

using namespace std::chrono_literals;

/// The pause after a step, in times of the step. So the reaper takes at most a fifth of the disk's time.
constexpr int rests = 4;
constexpr auto reader_pause = 100ms;
/// With less free space than this and four times the file, the space matters more than the latency.
constexpr std::uint64_t free_bytes_least = std::uint64_t{1} << 30;

/// The size of the file if it may be freed in steps, otherwise 0.
std::uint64_t bytes_to_reap(int fd) {
  struct stat file{};
  struct statvfs volume{};
  if (::fstat(fd, &file) != 0 || ::fstatvfs(fd, &volume) != 0 || file.st_nlink != 0) return 0;
  const auto bytes = static_cast<std::uint64_t>(file.st_size);
  return std::uint64_t{volume.f_bavail} * volume.f_frsize < free_bytes_least + 4 * bytes ? 0 : bytes;
}

enum class step : std::uint8_t { shortened, in_use, ended };

step shorten(int fd) {
  const std::uint64_t bytes = bytes_to_reap(fd);
  if (bytes <= file_reaper::step_bytes) return step::ended;
  // The kernel grants a write lease only if nobody else has the file open, in any process. A lease that is broken
  // sends a signal; processes ignore this one.
  if (::fcntl(fd, F_SETSIG, SIGURG) != 0) return step::ended;
  if (::fcntl(fd, F_SETLEASE, F_WRLCK) != 0) return errno == EAGAIN ? step::in_use : step::ended;
  ::fcntl(fd, F_SETLEASE, F_UNLCK);
  return ::ftruncate(fd, static_cast<off_t>(bytes - file_reaper::step_bytes)) == 0 ? step::shortened : step::ended;
}

} // namespace

file_reaper::~file_reaper() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  for (const int fd : files_) ::close(fd);
}

void file_reaper::take(int fd) {
  if (bytes_to_reap(fd) >= large_bytes) {
    const std::lock_guard lock(mutex_);
    if (files_.size() < files_max) {
      files_.push_back(fd);
      if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
      changed_.notify_one();
      return;
    }
  }
  ::close(fd);
}

std::size_t file_reaper::waiting() const {
  const std::lock_guard lock(mutex_);
  return files_.size();
}

void file_reaper::run() {
  pthread_setname_np(pthread_self(), "reaper");
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || !files_.empty(); });
    if (stopping_) return;
    const int fd = files_.front();
    lock.unlock();
    const auto begun = std::chrono::steady_clock::now();
    const step done = shorten(fd);
    if (done == step::ended) ::close(fd);
    const auto took = std::chrono::steady_clock::now() - begun;
    lock.lock();
    if (done != step::shortened) files_.pop_front();
    if (done == step::in_use) files_.push_back(fd);
    changed_.wait_for(lock, done == step::in_use ? reader_pause : rests * took, [this] { return stopping_; });
  }
}

} // namespace quorumd::storage
