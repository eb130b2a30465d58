#pragma once

#include "daemon/archive/failure.hpp"
#include "daemon/archive/stores/proxy_network.hpp"
#include "wire/tls/client_network.hpp"

#include <memory>
#include <vector>

namespace quorumd::archive {

/// The dependencies of every client.
struct http_context {
  coro::loop& loop;
  coro::network& network;     ///< without TLS
  coro::duration silence_max; ///< an exchange fails if no byte moves for so long
};

struct http_route {
  http_url url;
  std::optional<http_url> proxy{};
  std::string authorities{}; ///< a file of CAs; empty: the system's
};

/// Sends requests to one HTTP/1.1 server, and reuses its connections. Several coroutines of the loop may use it.
class http_client {
 public:
  /// Fails if the route needs TLS, and its CAs cannot be read.
  [[nodiscard]] static result<std::unique_ptr<http_client>> open(http_context with, http_route route);
  /// `secure` is null for a plain route.
  http_client(http_context with, http_route route, const std::shared_ptr<const tls::live_context>& secure);

  [[nodiscard]] const http_url& url() const { return route_.url; }
  /// Adds the header `host`. It makes one attempt.
  [[nodiscard]] coro::task<result<http_response>> exchange(http_request request);

 private:
  [[nodiscard]] failure failure_of(const boost::system::error_code& why) const;

  const http_context with_;
  const http_route route_;
  const std::unique_ptr<proxy_network> proxy_; ///< null for a direct route
  tls::client_network network_;
  std::vector<std::unique_ptr<coro::stream>> idle_;
};

} // namespace quorumd::archive
