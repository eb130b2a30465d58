#pragma once

#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "daemon/api/http/http_response.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/http1/server.hpp"

#include <cstddef>
#include <string>

namespace quorumd::api::etcd {

/// The current request of an HTTP/1.1 connection and its response. The connection and its http1_calls share it.
/// Belongs to the connection's loop.
struct http_exchange {
  class transport {
   public:
    /// The output has grown.
    virtual void flush() = 0;
    /// Reads no more requests. The output is still written.
    virtual void end_input() = 0;
    /// Reads and writes nothing more.
    virtual void abort() = 0;
    /// See carrier::run().
    virtual void spawn(coro::task<void> t) = 0;

   protected:
    ~transport() = default;
  };

  http_exchange(coro::loop& l, wire::byte_buffer& out, std::size_t body_bytes_max, transport& t)
      : loop(l)
      , output(out)
      , connection(t)
      , http(out, body_bytes_max)
      , may_read(l) {}

  void restart_timeout() { waiting_since = loop.now(); }
  void next_request() {
    http.next_request();
    restart_timeout();
  }
  /// Sends a whole response.
  void respond(const http_response& r) {
    http.respond(r.status, r.type, r.body, headers_of(r, cors_origin));
    connection.flush();
  }
  void finish() {
    pending = false;
    may_read.set();
  }

  coro::loop& loop;
  wire::byte_buffer& output;
  transport& connection;
  http1::server http;
  coro::event may_read;                        ///< the reader waits for it
  coro::time_point waiting_since = loop.now(); ///< the start of the time in which the client must complete its request
  std::string cors_origin;                     ///< see headers_of()
  bool pending = false;                        ///< the connection takes no further request until finish()
};

} // namespace quorumd::api::etcd
