#pragma once

#include "config/config.hpp"
#include "coro/fatal.hpp"
#include "daemon/server/listeners.hpp"
#include "wire/handshake.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ctime>
#include <string>

namespace quorumd::daemon {

/// How the process tells its starter that it is ready or has ended: in quorumd's way, or in etcd's.
class process_lifecycle final : public coro::fatal_hook {
 public:
  explicit process_lifecycle(bool as_etcd)
      : as_etcd_(as_etcd) {}

  /// Whether the node is ready only once it knows a leader.
  [[nodiscard]] bool waits_for_leader() const { return as_etcd_; }
  /// Logs the lines that scripts wait for.
  void announce(const config::settings& s, const wire::local_identity& self,
                const std::vector<client_listener>& bound) const;
  [[nodiscard]] bool is_etcd() const { return as_etcd_; }
  /// Returns the exit code for one of config/exit_codes.hpp. Like etcd, it may end the process by the signal that
  /// stopped the node instead.
  [[nodiscard]] int end(int code, int signal = 0) const;
  /// Ends the process at once, because nothing may touch the disk any more.
  void fatal(coro::fatal_cause cause, const std::string& reason) override;

 private:
  const bool as_etcd_;
};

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
