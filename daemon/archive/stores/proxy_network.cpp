#include "daemon/archive/stores/proxy_network.hpp"

#include "consensus/types/base64.hpp"

#include <format>

namespace quorumd::archive {

namespace {

/// The value of such an error is the proxy's HTTP status.
class tunnel_refusals final : public boost::system::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "proxy"; }
  [[nodiscard]] bool failed(int /*status*/) const noexcept override { return true; }
  [[nodiscard]] std::string message(int status) const override {
    return std::format("the proxy refuses the tunnel with status {}{}", status,
                       status == 407 ? ". Check the user and password in HTTPS_PROXY" : "");
  }
};

const tunnel_refusals& tunnel_category() {
  static const tunnel_refusals category;
  return category;
}

} // namespace

std::optional<unsigned> tunnel_status_of(const boost::system::error_code& why) {
  if (why.category() != tunnel_category()) return std::nullopt;
  return static_cast<unsigned>(why.value());
}

http_headers proxy_network::proxy_headers() const {
  if (proxy_.user_info.empty()) return {};
  const bool has_password = proxy_.user_info.contains(':');
  return {{"proxy-authorization", std::format("Basic {}", to_base64(proxy_.user_info + (has_password ? "" : ":")))}};
}

coro::task<boost::system::result<std::unique_ptr<coro::stream>>>
proxy_network::connect(coro::loop& owner, coro::endpoint to, coro::duration timeout) {
  auto dialed = co_await below_.connect(owner, proxy_.server, timeout);
  if (!dialed || to.scheme != coro::scheme::tls) co_return dialed;
  http_request tunnel{"CONNECT", coro::to_string(to), proxy_headers()};
  tunnel.headers["host"] = tunnel.target;
  const auto answer = co_await exchange_on(&owner, dialed->get(), std::move(tunnel), timeout);
  if (!answer) co_return answer.error();
  if (answer->status / 100 != 2)
    co_return boost::system::error_code(static_cast<int>(answer->status), tunnel_category());
  co_return dialed;
}

} // namespace quorumd::archive
