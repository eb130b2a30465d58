#pragma once

#include "coro/net.hpp"
#include "coro/task.hpp"

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include <cstddef>
#include <span>

/// Reads and writes for short exchanges. To give them a time limit, close the stream.
namespace quorumd::coro {

struct transferred {
  std::size_t bytes = 0;
  boost::system::error_code error{}; ///< the connection ended before all bytes were transferred
};

/// Fills a span of bytes from the stream, or writes a span of constant bytes to it.
template <class Byte>
task<transferred> transfer_all(stream* s, std::span<Byte> bytes) {
  constexpr bool writes = std::is_const_v<Byte>;
  transferred done;
  try {
    while (done.bytes < bytes.size() && !done.error) {
      boost::system::result<std::size_t> n;
      if constexpr (writes)
        n = s->write_some(bytes.subspan(done.bytes));
      else
        n = s->read_some(bytes.subspan(done.bytes));
      if (n)
        done.bytes += *n;
      else if (n.error() != boost::asio::error::would_block)
        done.error = n.error();
      else if constexpr (writes)
        co_await s->writable();
      else
        co_await s->readable();
    }
  } catch (const boost::system::system_error&) { // the stream was closed meanwhile
    done.error = boost::asio::error::eof;
  }
  co_return done;
}

} // namespace quorumd::coro
