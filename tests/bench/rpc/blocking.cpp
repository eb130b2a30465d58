#include "tests/bench/rpc/blocking.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

namespace quorumd::bench {
namespace {

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

int tcp_socket() {
  return static_cast<int>(checked(::socket(AF_INET, SOCK_STREAM, 0), "creating a socket"));
}

} // namespace

connection::connection(int socket)
    : socket_(socket) {
  const int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

connection::~connection() {
  ::close(socket_);
}

connection connection::dial(std::uint16_t port) {
  const int socket = tcp_socket();
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  const sockaddr_in to = loopback(port);
  checked(::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to), "connecting");
  return connection(socket);
}

void connection::write(std::span<const std::byte> bytes) const {
  while (!bytes.empty())
    bytes = bytes.subspan(checked(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL), "sending"));
}

void connection::write_parts(const std::array<std::span<const std::byte>, 3>& parts) const {
  std::array<iovec, 3> vectors{};
  for (std::size_t i = 0; i < parts.size(); ++i)
    vectors[i] = {const_cast<std::byte*>(parts[i].data()), parts[i].size()};
  msghdr message{};
  message.msg_iov = vectors.data();
  message.msg_iovlen = vectors.size();
  auto sent = static_cast<std::size_t>(checked(::sendmsg(socket_, &message, MSG_NOSIGNAL), "sending"));
  for (const auto part : parts) { // a signal can end the call early
    if (sent < part.size()) write(part.subspan(sent));
    sent -= std::min(sent, part.size());
  }
}

std::size_t connection::read_some(std::span<std::byte> into) const {
  const ssize_t n = ::recv(socket_, into.data(), into.size(), 0);
  return n < 0 ? 0 : static_cast<std::size_t>(n);
}

std::span<wire::peer_message> connection::receive(inbox& in) const {
  while (const std::size_t n = read_some(in.room()))
    if (const auto messages = in.received(n); !messages.empty()) return messages;
  return {};
}

void serve_with_threads(server_side& side, const std::function<void(connection&)>& serve) {
  const int listener = tcp_socket();
  sockaddr_in at = loopback(0);
  socklen_t length = sizeof at;
  checked(::bind(listener, reinterpret_cast<const sockaddr*>(&at), length), "binding a port");
  checked(::listen(listener, SOMAXCONN), "listening");
  checked(::getsockname(listener, reinterpret_cast<sockaddr*>(&at), &length), "reading the port");
  const std::thread acceptor([&] {
    for (;;) {
      const auto socket = static_cast<int>(checked(::accept(listener, nullptr, nullptr), "accepting"));
      std::thread([&serve, socket] {
        connection c(socket);
        serve(c);
      }).detach(); // `serve` lives until the process is killed
    }
  });
  side.ready(ntohs(at.sin_port));
}

} // namespace quorumd::bench
