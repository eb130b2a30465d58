#pragma once

#include <boost/system/result.hpp>

#include <cstddef>
#include <span>

namespace quorumd::coro {

struct received {
  std::size_t bytes;
  bool is_all; ///< the kernel says that neither data nor an end is left
};

/// Reads from a socket, without waiting. `eof` if the other end has finished.
[[nodiscard]] boost::system::result<received> receive(int descriptor, std::span<std::byte> into, bool is_tcp);

/// Tries, once in a process, whether the kernel can say what a read has left (TCP_INQ). gVisor and old kernels overlook
/// an end that follows the data. The trial takes a connection on loopback, which a short command is spared.
void try_counts_of_rest();
/// After this call, receive() can report `is_all` for this TCP socket. Has no effect unless the trial has succeeded.
void count_rest(int descriptor);

} // namespace quorumd::coro
