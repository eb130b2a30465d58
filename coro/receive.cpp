#include "coro/receive.hpp"

#include <boost/asio/error.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <mutex>

namespace quorumd::coro {
namespace {

std::atomic<bool> kernel_counts_rest = false;

bool ask_for_counts(int descriptor) {
  const int on = 1;
  return ::setsockopt(descriptor, IPPROTO_TCP, TCP_INQ, &on, sizeof on) == 0;
}

bool reports_soon(int descriptor, short event) {
  constexpr int patience_ms = 20; // loopback needs none, unless a firewall drops its packets
  pollfd p{.fd = descriptor, .events = event, .revents = 0};
  return ::poll(&p, 1, patience_ms) == 1 && (p.revents & event) != 0;
}

/// A socket that is connected to itself needs no listener, so no other program can reach it.
bool connect_to_itself(int descriptor) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  socklen_t size = sizeof at;
  const int on = 1; // the port stays in TIME_WAIT, and a listener may want it
  if (::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0) return false;
  if (::bind(descriptor, address, size) != 0 || ::getsockname(descriptor, address, &size) != 0) return false;
  return (::connect(descriptor, address, size) == 0 || errno == EINPROGRESS) && reports_soon(descriptor, POLLOUT);
}

bool counts_an_end(int descriptor) {
  std::byte one[1]{};
  if (!connect_to_itself(descriptor) || !ask_for_counts(descriptor)) return false;
  if (::send(descriptor, one, 1, MSG_NOSIGNAL) != 1 || ::shutdown(descriptor, SHUT_WR) != 0) return false;
  if (!reports_soon(descriptor, POLLRDHUP)) return false;
  const auto got = receive(descriptor, one, true);
  return got && !got->is_all;
}

} // namespace

boost::system::result<received> receive(int descriptor, std::span<std::byte> into, bool is_tcp) {
  iovec room{.iov_base = into.data(), .iov_len = into.size()};
  alignas(cmsghdr) std::byte notes[CMSG_SPACE(sizeof(int))];
  msghdr m{};
  m.msg_iov = &room;
  m.msg_iovlen = 1;
  m.msg_control = notes;
  m.msg_controllen = is_tcp ? sizeof notes : 0; // on a local socket, the other end could pass file descriptors in them
  const ssize_t n = ::recvmsg(descriptor, &m, MSG_DONTWAIT);
  if (n < 0) return boost::system::error_code(errno, boost::system::system_category());
  if (n == 0) return boost::asio::error::make_error_code(boost::asio::error::eof);
  int left = 1;
  if (const cmsghdr* c = CMSG_FIRSTHDR(&m); c != nullptr && c->cmsg_level == IPPROTO_TCP && c->cmsg_type == TCP_CM_INQ)
    std::memcpy(&left, CMSG_DATA(c), sizeof left);
  return received{.bytes = static_cast<std::size_t>(n), .is_all = left == 0};
}

void try_counts_of_rest() {
  static std::once_flag tried;
  std::call_once(tried, [] {
    const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return;
    kernel_counts_rest = counts_an_end(descriptor);
    ::close(descriptor);
  });
}

void count_rest(int descriptor) {
  if (kernel_counts_rest) (void)ask_for_counts(descriptor); // without them, a wait takes one more system call
}

} // namespace quorumd::coro
