#pragma once
// The log, the connections and the processes that bench_floor and bench_everyday_floor share.

#include "tests/bench/peers/posix.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/prctl.h>
#include <sys/vfs.h>
#include <sys/wait.h>

#include <csignal>
#include <vector>

namespace quorumd::peers {

/// A nameless file that is written in a circle. Its blocks exist from the start, so a sync writes no metadata.
class log_file {
 public:
  static constexpr std::size_t file_bytes = std::size_t{64} << 20;
  static constexpr std::size_t block_bytes = 4096;

  explicit log_file(const std::string& folder) {
    std::string path = folder + "/floor.XXXXXX";
    fd_ = ::mkstemp(path.data());
    if (fd_ < 0) fail_with_errno("cannot create a file in " + folder);
    struct statfs volume{};
    if (::fstatfs(fd_, &volume) == 0 && (volume.f_type == EXT4_SUPER_MAGIC || volume.f_type == XFS_SUPER_MAGIC))
      direct_fd_ = ::open(path.c_str(), O_WRONLY | O_DIRECT | O_DSYNC);
    ::unlink(path.c_str());
    const std::string zeros(std::size_t{1} << 20, '\0');
    while (offset_ < file_bytes) write(fd_, zeros);
    if (::fsync(fd_) != 0) fail_with_errno("cannot sync a file in " + folder);
  }

  void append_and_sync(std::string_view bytes) {
    write(fd_, bytes);
    if (::fdatasync(fd_) != 0) fail_with_errno("cannot sync the log");
  }

  /// Call it before the first append of blocks. Otherwise each of them would evict zeros from the page cache.
  void drop_cache() const { ::posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED); }

  /// Writes as quorumd's WAL does: whole blocks, and on ext4 and XFS with one system call. A file takes only one kind
  /// of append.
  void append_blocks_and_sync(std::string_view bytes) {
    blocks_.resize((bytes.size() + block_bytes - 1) / block_bytes);
    std::memcpy(blocks_.data(), bytes.data(), bytes.size());
    const std::string_view padded(reinterpret_cast<const char*>(blocks_.data()), blocks_.size() * block_bytes);
    if (direct_fd_ < 0) return append_and_sync(padded);
    write(direct_fd_, padded);
  }

 private:
  struct alignas(block_bytes) block {
    char bytes[block_bytes];
  };

  void write(int fd, std::string_view bytes) {
    if (offset_ + bytes.size() > file_bytes) offset_ = 0;
    if (::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset_)) != std::ssize(bytes))
      fail_with_errno("cannot write the log");
    offset_ += bytes.size();
  }

  int fd_ = -1;
  int direct_fd_ = -1;
  std::size_t offset_ = 0;
  std::vector<block> blocks_;
};

/// Both ends of a TCP connection over a free port on loopback.
struct tcp_pair {
  tcp_pair() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
    if (::bind(listener, generic, size) != 0 || ::listen(listener, 1) != 0 ||
        ::getsockname(listener, generic, &size) != 0)
      fail_with_errno("cannot listen on loopback");
    caller = connect_to(address);
    server = without_delay(::accept(listener, nullptr, nullptr));
    ::close(listener);
  }

  int caller = -1;
  int server = -1;
};

/// If one of these processes ends early, the program ends too, and the other way round.
class child_processes {
 public:
  child_processes() {
    std::signal(SIGCHLD, [](int) {
      constexpr std::string_view message = "a server of the floor ended early\n";
      [[maybe_unused]] const auto written = ::write(STDERR_FILENO, message.data(), message.size());
      std::_Exit(1);
    });
  }
  ~child_processes() {
    std::signal(SIGCHLD, SIG_DFL);
    for (const pid_t pid : pids_) ::kill(pid, SIGKILL);
    for (const pid_t pid : pids_) ::waitpid(pid, nullptr, 0);
  }
  child_processes(const child_processes&) = delete;
  child_processes& operator=(const child_processes&) = delete;

  void spawn(const auto& serve) {
    const pid_t parent = ::getpid();
    const pid_t pid = ::fork();
    if (pid < 0) fail_with_errno("cannot start a server");
    if (pid == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      if (::getppid() != parent) std::_Exit(1);
      serve();
    }
    pids_.push_back(pid);
  }

  [[nodiscard]] const std::vector<pid_t>& pids() const { return pids_; }

 private:
  std::vector<pid_t> pids_;
};

} // namespace quorumd::peers
