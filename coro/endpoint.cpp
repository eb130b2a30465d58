#include "coro/net.hpp"

#include <algorithm>
#include <charconv>
#include <format>

namespace quorumd::coro {
namespace {

constexpr std::string_view socket_prefix = "unix://";

std::optional<endpoint> socket_at(std::string_view path, scheme s) {
  constexpr std::size_t path_bytes_max = 107;
  const auto is_odd = [](unsigned char c) { return c <= ' ' || c == 0x7f || c == ','; };
  if (path.empty() || path.size() > path_bytes_max || std::ranges::any_of(path, is_odd)) return std::nullopt;
  return endpoint{std::string(socket_prefix).append(path), 0, s};
}

} // namespace

std::string_view endpoint::socket_path() const {
  return host.starts_with(socket_prefix) ? std::string_view(host).substr(socket_prefix.size()) : std::string_view();
}

/// etcd's sockets have names such as `localhost:2380`.
std::string endpoint::certified_host() const {
  if (socket_path().empty()) return host;
  const auto named = parse_endpoint(socket_path());
  return named ? named->host : "localhost";
}

std::string to_string(const endpoint& e) {
  if (!e.socket_path().empty()) return e.host;
  const bool v6 = e.host.contains(':');
  return std::format("{}:{}", v6 ? "[" + e.host + "]" : e.host, e.port);
}

std::optional<endpoint> parse_endpoint(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.front() == '[') {
    if (host.back() != ']' || host.size() <= 2) return std::nullopt;
    host = host.substr(1, host.size() - 2);
  } else if (host.contains(':')) {
    return std::nullopt;
  }
  // The resolver takes a C string, so it would ignore everything after a zero byte.
  const auto is_odd = [](unsigned char c) { return c <= ' ' || c == 0x7f || c == '[' || c == ']' || c == '/'; };
  if (std::any_of(host.begin(), host.end(), is_odd)) return std::nullopt;
  std::uint16_t number = 0;
  const auto [end, failed] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (failed != std::errc() || end != port.data() + port.size()) return std::nullopt;
  return endpoint{std::string(host), number};
}

std::optional<endpoint> parse_peer_address(std::string_view text) {
  if (!text.starts_with(socket_prefix)) return parse_endpoint(text);
  return socket_at(text.substr(socket_prefix.size()), scheme::unsaid);
}

std::optional<endpoint> parse_url(std::string_view text) {
  const std::string_view name = text.substr(0, text.find(':'));
  std::string_view rest = text.substr(std::min(name.size() + 1, text.size()));
  const bool has_slashes = rest.starts_with("//");
  if (has_slashes) rest.remove_prefix(2);
  const scheme s = name.ends_with('s') ? scheme::tls : scheme::plain;
  if (name == "unix" || name == "unixs")
    return has_slashes || rest.starts_with('/') ? socket_at(rest, s) : std::nullopt;
  if (!has_slashes || (name != "http" && name != "https")) return std::nullopt;
  auto at = !rest.contains(',') ? parse_endpoint(rest) : std::nullopt;
  if (!at) return at;
  at->scheme = s;
  if (const std::size_t zone = at->host.find("%25"); zone != std::string::npos) at->host.erase(zone + 1, 2); // RFC 6874
  return at;
}

} // namespace quorumd::coro
