#include "daemon/archive/stores/proxy_choice.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>

#include <format>

namespace quorumd::archive {

namespace {

/// `range` is ADDRESS/BITS.
bool is_in_address_range(const std::string& host, const std::string& range) {
  namespace ip = boost::asio::ip;
  boost::system::error_code failed;
  const ip::address address = ip::make_address(host, failed);
  if (failed) return false;
  if (address.is_v4()) {
    const auto all = ip::make_network_v4(range, failed);
    return !failed && ip::network_v4(address.to_v4(), all.prefix_length()).network() == all.network();
  }
  const auto all = ip::make_network_v6(range, failed);
  return !failed && ip::network_v6(address.to_v6(), all.prefix_length()).network() == all.network();
}

/// `rule` is one item of NO_PROXY. The rule and the host are in lower case.
bool is_exempt_by(std::string rule, const std::string& host, std::uint16_t port) {
  if (rule == "*") return true;
  if (rule.contains('/')) return is_in_address_range(host, rule);
  if (const auto with_port = coro::parse_endpoint(rule)) {
    if (with_port->port != port) return false;
    rule = with_port->host;
  }
  rule.erase(0, rule.find_first_not_of("*."));
  return host == rule || '[' + host + ']' == rule || (!rule.empty() && host.ends_with('.' + rule));
}

} // namespace

result<std::optional<http_url>> choose_proxy(const coro::endpoint& server, const aws_settings& settings) {
  const auto in_either_case = [&](const std::string& name) {
    return first_given({settings.variable(absl::AsciiStrToLower(name)), settings.variable(name)});
  };
  const std::optional<http_url> direct;
  const std::string name = server.scheme == coro::scheme::tls ? "HTTPS_PROXY" : "HTTP_PROXY";
  const std::string given = in_either_case(name);
  if (given.empty() || is_loopback_host(server.host)) return direct;
  const std::string rules = absl::AsciiStrToLower(in_either_case("NO_PROXY"));
  for (const auto rule : absl::StrSplit(rules, absl::ByAnyChar(", "), absl::SkipEmpty()))
    if (is_exempt_by(std::string(rule), absl::AsciiStrToLower(server.host), server.port)) return direct;
  const auto proxy = parse_http_url(given, coro::scheme::plain);
  // The message omits the value, which may have a password.
  if (!proxy || proxy->server.scheme != coro::scheme::plain || proxy->path != "/")
    return misused(
        std::format("{} must be http://[USER:PASSWORD@]HOST[:PORT]. For a direct connection, add {} to NO_PROXY", name,
                    server.host));
  return proxy;
}

} // namespace quorumd::archive
