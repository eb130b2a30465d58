#pragma once

#include "coro/net.hpp"

#include <map>

namespace quorumd::archive {

/// The names are in lower case.
using http_headers = std::map<std::string, std::string>;

struct http_request {
  std::string method;
  std::string target;
  http_headers headers{};  ///< without `content-length`
  std::string_view body{}; ///< must stay until the exchange has ended
};

struct http_response {
  unsigned status = 0;
  std::string etag{};
  std::string date{};
  std::string retry_after{};
  std::string body{};
  bool keeps_connection = false;
};

/// Sends one request on the stream, and reads a response of at most 16 MiB. Fails if no byte moves for the time of
/// `silence_max`. The caller has checked that the request's target and headers have no line ends.
[[nodiscard]] coro::task<boost::system::result<http_response>>
exchange_on(coro::loop* loop, coro::stream* stream, http_request request, coro::duration silence_max);

} // namespace quorumd::archive
