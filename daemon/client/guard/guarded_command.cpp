#include "daemon/client/guard/guarded_command.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/client/guard/command_guard.hpp"
#include "daemon/client/lease_life.hpp"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

namespace quorumd::client {

void back_up_guard() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

guarded_command::guarded_command(const std::vector<std::string>& words, const added_variables& variables,
                                 guard_order limit)
    : started_(uptime())
    , limit_(limit)
    , sent_(limit) {
  QUORUMD_INVARIANT(!words.empty(), "a command names its program");
  const exec_list arguments(words);
  const exec_list environment(environment_with(variables));
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    report_ = {.start_error = errno, .is_last = true};
    return;
  }
  channel_ = ends[0];
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  guard_ = ::fork();
  if (guard_ == 0) {
    ::close(channel_);
    become_guard(ends[1], arguments.get(), environment.get(), limit);
  }
  if (guard_ < 0) report_ = {.start_error = errno, .is_last = true};
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::close(ends[1]);
}

guarded_command::~guarded_command() {
  if (channel_ >= 0) ::close(channel_);
}

void guarded_command::terminate(std::optional<std::chrono::nanoseconds> grace) {
  asked_.terminate_at = {};
  if (grace) asked_.kill_at = std::min(asked_.kill_at, uptime() + *grace);
}

void guarded_command::send_order() {
  const bool is_asked = asked_.terminate_at != guard_order::never;
  const bool is_cut_short = report_ && (is_asked || report_->terminated || WIFSIGNALED(report_->status));
  if (is_cut_short && asked_.kill_at == guard_order::never) terminate(orphan_grace);
  const guard_order order{.terminate_at = std::min(limit_.terminate_at, asked_.terminate_at),
                          .kill_at = std::min(limit_.kill_at, asked_.kill_at),
                          .releases = report_ && !report_->is_last && !is_cut_short};
  if (order != sent_ && ::send(channel_, &order, sizeof order, MSG_DONTWAIT | MSG_NOSIGNAL) > 0) sent_ = order;
}

void guarded_command::take_reports() {
  for (;;) {
    guard_report r;
    const ssize_t size = ::recv(channel_, &r, sizeof r, MSG_DONTWAIT);
    if (size > 0) report_ = r;
    if (r.terminated && asked_.terminate_at == guard_order::never) reached_limit_ = true;
    if (size == 0 || r.is_last) break;
    if (size < 0 && errno != ECONNRESET) return; // a reset only says that the guard left an order unread
  }
  while (::waitpid(guard_, nullptr, 0) < 0 && errno == EINTR) continue;
  guard_ = -1;
}

bool guarded_command::has_ended() {
  if (guard_ > 0) {
    // A report takes effect in the next call. So the caller can first notice a Ctrl-C that has ended the command.
    send_order();
    take_reports();
  }
  if (guard_ > 0) return false;
  return (report_ && report_->is_last) || signal_descendants(SIGKILL, started_) == 0;
}

void guarded_command::wait() {
  while (!has_ended()) {
    pollfd news{channel_, POLLIN, 0};
    ::poll(&news, 1, report_ ? 10 : -1);
  }
}

boost::system::result<int, std::error_code> guarded_command::outcome() const {
  QUORUMD_INVARIANT(guard_ <= 0, "a command has an outcome after its guard has ended");
  constexpr int signalled = 128;
  if (!report_) return signalled + SIGKILL; // together with its guard
  if (report_->start_error != 0) return std::error_code(report_->start_error, std::generic_category());
  return WIFSIGNALED(report_->status) ? signalled + WTERMSIG(report_->status) : WEXITSTATUS(report_->status);
}

} // namespace quorumd::client
