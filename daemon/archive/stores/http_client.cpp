#include "daemon/archive/stores/http_client.hpp"

#include <format>

namespace quorumd::archive {

result<std::unique_ptr<http_client>> http_client::open(http_context with, http_route route) {
  std::shared_ptr<const tls::live_context> secure;
  if (route.url.server.scheme == coro::scheme::tls) {
    auto read = tls::context::load({.authorities = route.authorities, .peer_certificate = tls::demand::required});
    if (!read) return misused(std::format("S3: {}", read.error().what()));
    secure = std::make_shared<tls::live_context>(std::move(*read));
  }
  return std::make_unique<http_client>(with, std::move(route), secure);
}

http_client::http_client(http_context with, http_route route, const std::shared_ptr<const tls::live_context>& secure)
    : with_(with)
    , route_(std::move(route))
    , proxy_(route_.proxy ? std::make_unique<proxy_network>(with.network, *route_.proxy) : nullptr)
    , network_(proxy_ ? *proxy_ : with.network, secure) {}

failure http_client::failure_of(const boost::system::error_code& why) const {
  std::optional<http_refusal> refusal;
  if (const auto status = tunnel_status_of(why)) refusal = http_refusal{*status};
  return unavailable(
      std::format("{}{}: {}", coro::to_string(url().server),
                  route_.proxy ? std::format(" through the proxy {}", coro::to_string(route_.proxy->server)) : "",
                  why.message()),
      refusal);
}

coro::task<result<http_response>> http_client::exchange(http_request request) {
  request.headers["host"] = url().host();
  if (proxy_ && url().server.scheme == coro::scheme::plain) {
    request.target = "http://" + url().host() + request.target;
    request.headers.merge(proxy_->proxy_headers());
  }
  if (idle_.empty()) {
    auto dialed = co_await network_.connect(with_.loop, url().server, with_.silence_max);
    if (!dialed) co_return failure_of(dialed.error());
    idle_.push_back(std::move(*dialed));
  }
  std::unique_ptr<coro::stream> stream = std::move(idle_.back());
  idle_.pop_back();
  auto response = co_await exchange_on(&with_.loop, stream.get(), std::move(request), with_.silence_max);
  if (!response) {
    idle_.clear(); // the server may have closed them too
    co_return failure_of(response.error());
  }
  if (response->keeps_connection) idle_.push_back(std::move(stream));
  co_return std::move(*response);
}

} // namespace quorumd::archive
