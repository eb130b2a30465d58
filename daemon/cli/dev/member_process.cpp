#include "daemon/cli/dev/member_process.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/invariant.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <format>
#include <fstream>

namespace quorumd::cli {

member_process::~member_process() {
  if (!runs()) return;
  ::kill(pid_, SIGKILL); // its data is about to be removed
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
}

result<void> member_process::start(const daemon::serve_options& how) {
  QUORUMD_INVARIANT(!runs(), "a member has one process");
  const int log = ::open(file(".log").c_str(), O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600);
  const pid_t parent = ::getpid();
  if (log >= 0) pid_ = ::fork();
  if (pid_ == 0) become_member(parent, log, how);
  const int why = errno;
  if (log >= 0) ::close(log);
  if (!runs())
    return error(config::exit_code::unavailable,
                 std::format("cannot start {}: {}", settings_.node.name, std::strerror(why)));
  std::ofstream(file(".pid")) << pid_ << '\n';
  return {};
}

void member_process::become_member(pid_t parent, int log, const daemon::serve_options& how) const {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) std::_Exit(config::exit_code::unavailable);
  ::setsid();                  // a test that handles Ctrl-C still needs the cluster
  ::dup2(lock_, STDIN_FILENO); // a node reads no input, and the lock outlasts close_range() there
  ::dup2(log, STDOUT_FILENO);
  ::dup2(log, STDERR_FILENO);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  for (const char* const of_systemd : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "JOURNAL_STREAM"}) ::unsetenv(of_systemd);
  std::_Exit(daemon::serve(settings_, [this] { return config::result<config::settings>(settings_); }, how));
}

std::optional<int> member_process::reap() {
  int status = 0;
  if (!runs() || ::waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  pid_ = -1;
  ::unlink(file(".pid").c_str()); // another process may get the number
  return status;
}

std::string member_process::last_words() const {
  std::ifstream log(file(".log"));
  std::string last = "its log is empty";
  for (std::string line; std::getline(log, line);) last = line;
  return last;
}

} // namespace quorumd::cli
