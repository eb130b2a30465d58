#pragma once

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ctime>

namespace quorumd::daemon {

/// The signals that the daemon hears, blocked in every thread and waited for by one.
class stop_signals {
 public:
  stop_signals() {
    sigemptyset(&set_);
    sigaddset(&set_, SIGTERM);
    sigaddset(&set_, SIGINT);
    sigaddset(&set_, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &set_, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    // A limit on the size of files is then an error of the write, which is treated as a full disk.
    std::signal(SIGXFSZ, SIG_IGN);
  }
  /// SIGTERM, SIGINT or SIGHUP. 0: none came within that time.
  [[nodiscard]] int wait(std::chrono::milliseconds at_most) const {
    const timespec limit{.tv_sec = at_most.count() / 1000, .tv_nsec = at_most.count() % 1000 * 1'000'000};
    return std::max(sigtimedwait(&set_, nullptr, &limit), 0);
  }

 private:
  sigset_t set_{};
};

} // namespace quorumd::daemon
