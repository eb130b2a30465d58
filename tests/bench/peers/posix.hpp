#pragma once
// Sockets for the programs in this folder. Every error ends the program.

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::peers {

/// A client gives up if a server is silent for this long.
inline constexpr std::chrono::seconds reply_patience{20};

[[noreturn]] inline void fail(const std::string& message, int exit_code = 1) {
  std::fprintf(stderr, "%s: %s\n", program_invocation_short_name, message.c_str());
  std::_Exit(exit_code);
}

[[noreturn]] inline void fail_with_errno(const std::string& message) {
  const int error = errno;
  fail(message + ": " + std::strerror(error));
}

/// Parses IP:PORT.
inline sockaddr_in parse_address(const std::string& text) {
  const std::size_t colon = text.find(':');
  const int port = colon == std::string::npos ? 0 : std::atoi(text.c_str() + colon + 1);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  if (port < 1 || port > 65535 || ::inet_pton(AF_INET, text.substr(0, colon).c_str(), &address.sin_addr) != 1)
    fail("expected an address such as 127.0.0.1:2379, and got " + text, 64);
  return address;
}

inline int without_delay(int socket) {
  const int on = 1;
  if (::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0) fail_with_errno("cannot set TCP_NODELAY");
  return socket;
}

inline int connect_to(const sockaddr_in& address) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    fail_with_errno("cannot connect to port " + std::to_string(ntohs(address.sin_port)));
  return without_delay(socket);
}

inline void send_all(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) fail_with_errno("cannot send");
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

/// Sends and erases as much as the socket takes, and returns the events to wait for.
inline pollfd send_some(int socket, std::string& output) {
  if (!output.empty()) {
    const ssize_t sent = ::send(socket, output.data(), output.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno != EAGAIN) fail_with_errno("cannot send");
    if (sent > 0) output.erase(0, static_cast<std::size_t>(sent));
  }
  return {.fd = socket, .events = static_cast<short>(output.empty() ? POLLIN : POLLIN | POLLOUT), .revents = 0};
}

/// Blocks until at least one byte arrives.
inline std::string_view receive_some(int socket, std::span<char> buffer) {
  const ssize_t received = ::recv(socket, buffer.data(), buffer.size(), 0);
  if (received < 0) fail_with_errno("cannot receive");
  if (received == 0) fail("the other side closed the connection");
  return {buffer.data(), static_cast<std::size_t>(received)};
}

/// Returns false if no socket became ready within `limit`.
inline bool wait_for(std::span<pollfd> sockets, std::chrono::nanoseconds limit) {
  const auto ns = limit.count() < 0 ? 0 : limit.count();
  const timespec timeout{.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000};
  const int ready = ::ppoll(sockets.data(), sockets.size(), &timeout, nullptr);
  if (ready < 0) fail_with_errno("cannot poll");
  return ready > 0;
}

} // namespace quorumd::peers
