#pragma once

#include "daemon/archive/stores/http_exchange.hpp"
#include "daemon/archive/stores/http_url.hpp"

#include <optional>

namespace quorumd::archive {

/// The HTTP status with which the proxy has refused a tunnel; nothing for any other error.
[[nodiscard]] std::optional<unsigned> tunnel_status_of(const boost::system::error_code& why);

/// Dials through an HTTP proxy. A connection for TLS becomes a tunnel to the server. A plain one ends at the proxy, so
/// its requests need proxy_headers() and a whole URL as their target.
class proxy_network final : public coro::network {
 public:
  proxy_network(coro::network& below, http_url proxy)
      : below_(below)
      , proxy_(std::move(proxy)) {}

  [[nodiscard]] http_headers proxy_headers() const;

  coro::task<boost::system::result<std::unique_ptr<coro::stream>>> connect(coro::loop& owner, coro::endpoint to,
                                                                           coro::duration timeout) override;
  coro::task<boost::system::result<std::unique_ptr<coro::stream>>> connect_local(coro::loop& owner,
                                                                                 std::string path) override {
    return below_.connect_local(owner, std::move(path));
  }
  boost::system::result<std::unique_ptr<coro::acceptor>> listen(coro::loop& owner, coro::endpoint at) override {
    return below_.listen(owner, std::move(at));
  }
  boost::system::result<std::unique_ptr<coro::acceptor>> listen_local(coro::loop& owner,
                                                                      const std::string& path) override {
    return below_.listen_local(owner, path);
  }

 private:
  coro::network& below_;
  const http_url proxy_;
};

} // namespace quorumd::archive
