#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace quorumd::sim {

/// The result of a process that `children` started.
struct ended_child {
  std::uint64_t tag = 0;
  std::string output;
  std::string why; ///< empty if it ended normally; otherwise the reason, with the first line of its output
};

/// Runs each task in a process of its own, which writes its result. So a broken invariant ends only one task.
class children {
 public:
  children() = default;
  children(const children&) = delete;
  children& operator=(const children&) = delete;
  /// Ends processes that still run.
  ~children();

  /// Starts a process that calls `work` with a file descriptor for its output. The process succeeds if `work` returns.
  /// Throws std::runtime_error if the system has no room for another process.
  void start(std::uint64_t tag, const std::function<void(int out)>& work);
  [[nodiscard]] std::size_t running() const { return running_.size(); }
  /// Waits at most a second, and returns the processes that ended. Ends processes that run for five minutes.
  [[nodiscard]] std::vector<ended_child> wait();

 private:
  struct child {
    std::uint64_t tag = 0;
    pid_t pid = 0;
    int out = -1;
    int err = -1;
    std::string output;
    std::string errors;
    std::chrono::steady_clock::time_point since;
  };
  static void read_some(int& fd, std::string& into);
  [[nodiscard]] static ended_child finish(child c, bool late);

  std::vector<child> running_;
};

/// Writes all bytes, or ends the process.
void write_all(int fd, const void* data, std::size_t bytes);

} // namespace quorumd::sim
