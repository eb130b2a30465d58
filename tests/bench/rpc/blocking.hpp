#pragma once

#include "tests/bench/rpc/messages.hpp"
#include "tests/bench/rpc/processes.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

namespace quorumd::bench {

/// A blocking TCP connection on loopback, without Nagle's delay.
class connection {
 public:
  explicit connection(int socket);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection();
  /// The destructor resets a dialed connection. Otherwise TIME_WAIT would use up the machine's ports within seconds.
  [[nodiscard]] static connection dial(std::uint16_t port);

  void write(std::span<const std::byte> bytes) const;
  /// Writes the parts with one system call.
  void write_parts(const std::array<std::span<const std::byte>, 3>& parts) const;
  /// Returns the number of bytes read; 0 if the connection has ended.
  [[nodiscard]] std::size_t read_some(std::span<std::byte> into) const;
  /// Waits for at least one message. Returns none if the connection has ended.
  [[nodiscard]] std::span<wire::peer_message> receive(inbox& in) const;

 private:
  int socket_;
};

/// Listens on a free port, and starts a thread for each connection.
[[noreturn]] void serve_with_threads(server_side& side, const std::function<void(connection&)>& serve);

} // namespace quorumd::bench
