#include "daemon/cli/keys/command_guard.hpp"

#include "daemon/cli/keys/process_tree.hpp"
#include "daemon/client/lease_life.hpp"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

namespace quorumd::cli {
namespace {

/// Waits for a byte from `gate`, and answers with errno if the program cannot be run.
[[noreturn]] void become_command(int gate, char* const* arguments, char* const* environment) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  char go = 0;
  if (::read(gate, &go, 1) != 1) ::_exit(1);
  for (const int number : {SIGINT, SIGTERM, SIGHUP})
    if (std::signal(number, SIG_DFL) == SIG_IGN) std::signal(number, SIG_IGN);
  std::signal(SIGPIPE, SIG_DFL); // quorumd ignores it
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::execvpe(arguments[0], arguments, environment);
  const int why = errno;
  ::send(gate, &why, sizeof why, MSG_NOSIGNAL);
  ::_exit(1);
}

class command_guard {
 public:
  command_guard(int channel, guard_order first)
      : channel_(channel)
      , order_(first) {}

  void run(char* const* arguments, char* const* environment) {
    report_.start_error = start(arguments, environment);
    if (report_.start_error == 0) supervise();
    report_.is_last = true;
    send_report();
  }

 private:
  /// The command stays in quorumd's process group, so the terminal and job control treat both alike. The guard leaves
  /// that group before the command runs. Returns errno.
  int start(char* const* arguments, char* const* environment) {
    std::signal(SIGCHLD, SIG_DFL);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::array<int, 2> gate{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, gate.data()) != 0) return errno;
    command_ = ::fork();
    if (command_ < 0) return errno;
    ::close(gate[command_ == 0 ? 0 : 1]);
    if (command_ == 0) become_command(gate[1], arguments, environment);
    ::setsid();
    if (client::uptime() >= order_.terminate_at) return 0; // quorumd stood still: the command ends at the gate
    ::send(gate[0], "", 1, MSG_NOSIGNAL);
    int why = 0;
    if (::read(gate[0], &why, sizeof why) > 0) ::waitpid(command_, nullptr, 0);
    return why;
  }

  void supervise() {
    channel_ = ::dup2(channel_, 0);
    ::syscall(SYS_close_range, 1U, ~0U, 0U); // quorumd's connections and pipes must end with quorumd
    sigset_t child;
    ::sigemptyset(&child);
    ::sigaddset(&child, SIGCHLD);
    const int ends = ::signalfd(-1, &child, SFD_NONBLOCK);
    for (;;) {
      take_orders();
      if (order_.releases && !report_.terminated) return;
      const auto now = client::uptime();
      if (now >= order_.terminate_at && !std::exchange(report_.terminated, true)) signal_tree(SIGTERM);
      if (now >= order_.kill_at) signal_tree(SIGKILL);
      if (!reap()) return;
      // poll() does not count the machine's sleep, so no wait is long.
      const auto next = report_.terminated ? order_.kill_at : order_.terminate_at;
      const auto wait = std::clamp<std::chrono::nanoseconds>(next - client::uptime(), std::chrono::milliseconds(10),
                                                             std::chrono::milliseconds(200));
      std::array<pollfd, 2> sources{{{channel_, POLLIN, 0}, {ends, POLLIN, 0}}};
      ::poll(sources.data(), sources.size(), static_cast<int>(wait / std::chrono::milliseconds(1)));
      signalfd_siginfo ignored{};
      while (::read(ends, &ignored, sizeof ignored) > 0) continue;
    }
  }

  void take_orders() {
    while (channel_ >= 0) {
      const ssize_t size = ::recv(channel_, &order_, sizeof order_, MSG_DONTWAIT);
      if (size > 0) continue;
      if (size < 0 && errno == EAGAIN) return;
      // quorumd is gone. Under a lock the grace is short, because nobody would notice a revocation.
      channel_ = -1;
      const auto grace = order_.kill_at == guard_order::never ? orphan_grace : std::chrono::seconds(1);
      order_.terminate_at = {};
      order_.kill_at = std::min(order_.kill_at, client::uptime() + grace);
    }
  }

  void signal_tree(int number) const {
    if (signal_descendants(number) == 0 && command_ > 0) ::kill(command_, number);
  }

  /// Returns whether a process is left.
  bool reap() {
    for (const pid_t before = command_;;) {
      int status = 0;
      const pid_t ended = ::waitpid(-1, &status, WNOHANG);
      if (ended == 0 && command_ != before) send_report();
      if (ended <= 0) return ended == 0;
      if (ended != command_) continue;
      report_.status = status;
      command_ = 0;
    }
  }

  void send_report() const { ::send(channel_, &report_, sizeof report_, MSG_NOSIGNAL); }

  int channel_;
  guard_order order_;
  guard_report report_;
  pid_t command_ = 0; ///< 0 after its end
};

} // namespace

void become_guard(int channel, char* const* arguments, char* const* environment, guard_order first) {
  // Under another name, the guard survives when somebody kills quorumd by its name.
  ::prctl(PR_SET_NAME, "guard");
  std::strncpy(program_invocation_name, "guard", std::strlen(program_invocation_name));
  command_guard(channel, first).run(arguments, environment);
  ::_exit(0);
}

} // namespace quorumd::cli
