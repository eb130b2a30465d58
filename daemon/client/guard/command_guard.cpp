#include "daemon/client/guard/command_guard.hpp"

#include "consensus/types/number.hpp"
#include "daemon/client/lease_life.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <optional>
#include <poll.h>
#include <span>
#include <string_view>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace quorumd::client {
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
    if (uptime() >= order_.terminate_at) return 0; // quorumd stood still: the command ends at the gate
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
      const auto now = uptime();
      if (now >= order_.terminate_at && !std::exchange(report_.terminated, true)) signal_tree(SIGTERM);
      if (now >= order_.kill_at) signal_tree(SIGKILL);
      if (!reap()) return;
      // poll() does not count the machine's sleep, so no wait is long.
      const auto next = report_.terminated ? order_.kill_at : order_.terminate_at;
      const auto wait = std::clamp<std::chrono::nanoseconds>(next - uptime(), std::chrono::milliseconds(10),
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
      order_.kill_at = std::min(order_.kill_at, uptime() + grace);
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

struct process_facts {
  pid_t parent = 0;
  std::int64_t start_ticks = 0;
  bool is_dead = false;
};

struct descendant {
  int depth;
  pid_t pid;
};

template <class Number>
Number leading_number(std::string_view text) {
  return parse_number<Number>(text.substr(0, text.find(' '))).value_or(0);
}

std::optional<process_facts> facts_of_process(int proc, pid_t pid) {
  std::array<char, 32> path{};
  std::ranges::copy(std::string_view("/stat"), std::to_chars(path.data(), path.data() + 16, pid).ptr);
  const int file = ::openat(proc, path.data(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  std::array<char, 1024> bytes{};
  const ssize_t size = ::read(file, bytes.data(), bytes.size());
  ::close(file);
  if (size <= 0) return std::nullopt;
  std::string_view rest(bytes.data(), static_cast<std::size_t>(size));
  rest.remove_prefix(rest.rfind(')') + 1); // the second field is a name with any characters
  std::array<std::string_view, 23> field;  // numbered as in proc(5)
  for (std::size_t i = 3; i < field.size(); ++i) field[i] = rest = rest.substr(rest.find(' ') + 1);
  return process_facts{.parent = leading_number<pid_t>(field[4]),
                       .start_ticks = leading_number<std::int64_t>(field[22]),
                       .is_dead = field[3].starts_with('Z') && leading_number<int>(field[20]) <= 1}; // threads
}

/// 1 for a child; 0 if the process is no living descendant.
int depth_below_self(int proc, pid_t pid, std::int64_t since_ticks) {
  constexpr int depth_max = 4096;
  const pid_t self = ::getpid();
  for (int attempt = 0; attempt < 3; ++attempt) { // an ancestor may end during the walk
    auto at = facts_of_process(proc, pid);
    if (!at || at->is_dead) return 0;
    for (int depth = 1; at && depth < depth_max; ++depth) {
      if (at->parent == self) return at->start_ticks >= since_ticks ? depth : 0;
      if (at->parent <= 1) return 0;
      at = facts_of_process(proc, at->parent);
    }
  }
  return 0;
}

/// The /proc of another PID namespace has other numbers for the same processes.
bool is_own_proc(int proc) {
  std::array<char, 32> self{};
  return ::readlinkat(proc, "self", self.data(), self.size() - 1) > 0 &&
         leading_number<pid_t>(self.data()) == ::getpid();
}

std::size_t find_descendants(int proc, std::int64_t since_ticks, std::span<descendant> out) {
  std::size_t count = 0;
  alignas(dirent64) std::array<char, 8192> entries{}; // opendir() would allocate
  for (;;) {
    const ssize_t size = ::getdents64(proc, entries.data(), entries.size());
    if (size <= 0) return count;
    for (ssize_t at = 0; at < size && count < out.size();) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + at);
      at += entry->d_reclen;
      const auto pid = leading_number<pid_t>(entry->d_name);
      if (const int depth = pid > 0 ? depth_below_self(proc, pid, since_ticks) : 0) out[count++] = {depth, pid};
    }
  }
}

} // namespace

void become_guard(int channel, char* const* arguments, char* const* environment, guard_order first) {
  // Under another name, the guard survives when somebody kills quorumd by its name.
  ::prctl(PR_SET_NAME, "guard");
  std::strncpy(program_invocation_name, "guard", std::strlen(program_invocation_name));
  command_guard(channel, first).run(arguments, environment);
  ::_exit(0);
}

std::size_t signal_descendants(int signal, std::chrono::nanoseconds since) {
  static std::array<descendant, 32'768> storage; // further ones are left for the next call
  const int proc = ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (proc < 0) return 0;
  const auto tick = std::chrono::nanoseconds(std::chrono::seconds(1)) / ::sysconf(_SC_CLK_TCK);
  const std::span found(storage.data(), is_own_proc(proc) ? find_descendants(proc, since / tick, storage) : 0);
  ::close(proc);
  std::ranges::sort(found, {}, &descendant::depth);
  for (const descendant& d : found) {
    ::kill(d.pid, signal);
    if (signal != SIGKILL) ::kill(d.pid, SIGCONT); // a stopped process handles no signal
  }
  return found.size();
}

} // namespace quorumd::client
