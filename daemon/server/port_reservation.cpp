#include "daemon/server/port_reservation.hpp"

#include "consensus/types/invariant.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <format>

namespace quorumd::daemon {

port_reservation::port_reservation()
    : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0))
    , claim_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {}

port_reservation::~port_reservation() {
  if (socket_ >= 0) ::close(socket_);
  if (claim_ >= 0) ::close(claim_);
}

boost::system::result<port_reservation> port_reservation::any() {
  return bound_to(INADDR_ANY, 0);
}

boost::system::result<port_reservation> port_reservation::of(std::uint16_t port) {
  QUORUMD_INVARIANT(port != 0, "a reservation names its port");
  return bound_to(INADDR_LOOPBACK, port);
}

boost::system::result<port_reservation> port_reservation::bound_to(std::uint32_t host, std::uint16_t port) {
  port_reservation r;
  sockaddr_in at{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(host)}, .sin_zero = {}};
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  socklen_t length = sizeof at;
  const int on = 1;
  if (r.socket_ < 0 || ::setsockopt(r.socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      ::bind(r.socket_, address, length) != 0 || ::getsockname(r.socket_, address, &length) != 0)
    return boost::system::error_code(errno, boost::system::system_category());
  r.port_ = ntohs(at.sin_port);
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  std::ranges::copy(std::format("quorumd-port-{}", r.port_), name.sun_path + 1);
  // A free port may have a claim of a process that is just ending.
  if (::bind(r.claim_, reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0 && errno == EADDRINUSE && port != 0)
    return boost::system::error_code(EADDRINUSE, boost::system::system_category());
  return r;
}

} // namespace quorumd::daemon
