#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "daemon/archive/failure.hpp"

#include <memory>
#include <vector>

namespace quorumd::archive {

struct http_response {
  unsigned status = 0;
  std::string etag;
  std::string body;
};

/// Sends requests to one HTTP/1.1 server, and reuses its connections. Several coroutines of the loop may use it.
class http_client {
 public:
  /// An exchange fails if no byte moves for the time of `silence_max`.
  http_client(coro::loop& loop, coro::network& network, coro::endpoint server, coro::duration silence_max)
      : loop_(loop)
      , network_(network)
      , server_(std::move(server))
      , silence_max_(silence_max) {}

  /// `head` ends with the empty line. The body must stay until the call has ended.
  [[nodiscard]] coro::task<result<http_response>> exchange(std::string head, std::string_view body);

 private:
  coro::loop& loop_;
  coro::network& network_;
  const coro::endpoint server_;
  const coro::duration silence_max_;
  std::vector<std::unique_ptr<coro::stream>> idle_;
};

} // namespace quorumd::archive
