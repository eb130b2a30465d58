#include "daemon/archive/stores/credentials/credential_process.hpp"

#include "daemon/archive/stores/credentials/credential_formats.hpp"

#include <array>
#include <csignal>
#include <fcntl.h>
#include <format>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace quorumd::archive {

namespace {

/// A shell in a process group of its own, whose standard output is a pipe.
class shell_child {
 public:
  static constexpr std::size_t output_bytes_max = std::size_t{64} * 1024;

  shell_child() = default;
  shell_child(const shell_child&) = delete;
  shell_child& operator=(const shell_child&) = delete;
  ~shell_child() {
    if (pipe_ >= 0) ::close(pipe_);
    if (pid_ == 0) return;
    ::kill(-pid_, SIGKILL);
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
  }

  /// Returns 0, or the number of an error.
  int start(std::string command) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno;
    pipe_ = ends[0];
    ::fcntl(pipe_, F_SETFL, O_NONBLOCK);
    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
    ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1); // Asio's sockets would be inherited
    posix_spawnattr_t how;
    ::posix_spawnattr_init(&how);
    sigset_t usual; // this program ignores SIGPIPE
    ::sigemptyset(&usual);
    ::sigaddset(&usual, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&how, &usual);
    ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    std::string shell = "/bin/sh";
    std::string option = "-c";
    const std::array<char*, 4> words{shell.data(), option.data(), command.data(), nullptr};
    const int failed = ::posix_spawn(&pid_, shell.c_str(), &files, &how, words.data(), environ);
    if (failed != 0) pid_ = 0;
    ::posix_spawnattr_destroy(&how);
    ::posix_spawn_file_actions_destroy(&files);
    ::close(ends[1]);
    return failed;
  }

  /// Collects the output so far, and returns the exit code as a shell reports it, once there is one. It never waits.
  std::optional<int> poll() {
    int status = 0; // stays 0 if SIGCHLD is ignored, so that the kernel discards it
    if (::waitpid(pid_, &status, WNOHANG) != 0) pid_ = 0;
    std::array<char, 4096> block{};
    for (ssize_t n = 0; output_.size() <= output_bytes_max && (n = ::read(pipe_, block.data(), block.size())) > 0;)
      output_.append(block.data(), static_cast<std::size_t>(n));
    if (pid_ != 0) return std::nullopt;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }

  [[nodiscard]] const std::string& output() const { return output_; }

 private:
  pid_t pid_ = 0; ///< 0 unless it runs
  int pipe_ = -1;
  std::string output_;
};

failure process_failure(const std::string& how) {
  return unavailable(std::format("the profile's credential_process {}. Run it by hand to see why", how));
}

} // namespace

coro::task<result<s3_credentials>> credential_process::get() {
  shell_child child;
  if (const int failed = child.start(command_); failed != 0)
    co_return process_failure(std::format("cannot start: {}", std::generic_category().message(failed)));
  const coro::time_point deadline = loop_.now() + timeout_;
  for (;;) {
    const std::optional<int> code = child.poll();
    if (child.output().size() > shell_child::output_bytes_max) co_return process_failure("prints more than 64 KiB");
    if (code == 0) break;
    if (code) co_return process_failure(std::format("ends with exit code {}", *code));
    if (loop_.now() >= deadline) co_return process_failure("does not end within --timeout");
    // The pipe's end does not tell that the command has ended, because an agent that it starts may inherit the pipe.
    co_await loop_.timers().sleep_for(std::chrono::milliseconds(10));
  }
  const auto found = credentials_of_process(child.output());
  if (!found) co_return process_failure("prints no valid JSON with Version 1, AccessKeyId and SecretAccessKey");
  co_return *found;
}

} // namespace quorumd::archive
