#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "coro/name_lookups.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/system/result.hpp>

namespace quorumd::coro {

using tcp_socket = boost::asio::basic_stream_socket<boost::asio::ip::tcp, executor>;

/// Connects to the first address of the host that answers (RFC 8305). The addresses start in the resolver's order, with
/// IPv4 and IPv6 in turn. The next one starts when an attempt fails, or after 250 ms; sooner if the timeout would leave
/// one untried. Throws operation_aborted when cancelled.
[[nodiscard]] task<boost::system::result<tcp_socket>> race_addresses(loop* owner, name_lookups* names, endpoint to,
                                                                     duration timeout);

} // namespace quorumd::coro
