#pragma once

#include "tests/bench/rpc/table.hpp"
#include "tests/bench/rpc/usage.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace quorumd::bench {

using steady = std::chrono::steady_clock;

/// Prints the message and ends this process with status 1. Any thread may call it.
[[noreturn]] void fail(const std::string& message);
inline void require(bool holds, const char* message) {
  if (!holds) fail(message);
}
/// Returns the result of a system call. If it is negative, fails with the reason in errno.
long checked(long result, const char* doing);
/// Blocks the calling thread until the process is killed.
[[noreturn]] void rest();

/// The cost of a measured interval.
struct cost {
  double seconds = 0;
  usage client;
  usage server;

  [[nodiscard]] double both(double usage::* counter) const { return client.*counter + server.*counter; }
};

/// The server's process. Its main thread only reports the usage, and other threads serve the sockets.
class server_side {
 public:
  explicit server_side(int control)
      : control_(control) {}
  /// Tells the client the port, and then answers its questions about the usage.
  [[noreturn]] void ready(std::uint16_t port) const;

 private:
  int control_;
};

/// The client's process.
class client_side {
 public:
  /// Waits until the server is ready.
  client_side(int control, int results);
  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Starts and ends the measured interval. No message may be under way at these moments.
  void begin();
  [[nodiscard]] cost end() const;
  /// Hands the result to the parent process.
  [[noreturn]] void finish(const figures& result) const;

 private:
  [[nodiscard]] usage server_usage() const;

  int control_;
  int results_;
  std::uint16_t port_ = 0;
  usage client_before_;
  usage server_before_;
  steady::time_point began_;
};

/// Runs one round in two new processes, so that no round inherits memory or threads. Neither function returns: the
/// caller kills both processes when it has the result, and they die with the caller. The caller must have one thread.
[[nodiscard]] figures run_pair(const std::function<void(server_side&)>& server,
                               const std::function<void(client_side&)>& client);

} // namespace quorumd::bench
