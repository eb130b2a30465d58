#include "config/address.hpp"

#include "config/config.hpp"
#include "config/values.hpp"
#include "consensus/types/number.hpp"
#include "wire/uri/uri.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <boost/throw_exception.hpp>

#include <algorithm>
#include <arpa/inet.h>
#include <format>
#include <stdexcept>

namespace quorumd::config {

namespace {

constexpr std::string_view form = "HOST:PORT, such as 127.0.0.1:2379, node1.example:2379 or \"[::1]:2379\"";

bool is_ipv4(const std::string& host) {
  in_addr binary{};
  return inet_pton(AF_INET, host.c_str(), &binary) == 1;
}

bool is_label(std::string_view label) {
  if (label.empty() || label.size() > 63 || label.front() == '-' || label.back() == '-') return false;
  return std::all_of(label.begin(), label.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

bool is_host_name(std::string_view host) {
  if (host.size() > 253) return false;
  if (host.ends_with('.')) host.remove_suffix(1);
  while (true) {
    const std::size_t dot = host.find('.');
    if (!is_label(host.substr(0, dot))) return false;
    if (dot == std::string_view::npos) return true;
    host.remove_prefix(dot + 1);
  }
}

/// It may name its interface: `fe80::1%eth0`.
bool is_ipv6(const std::string& host) {
  const std::size_t zone = host.find('%');
  if (zone != std::string::npos && !is_host_name(host.substr(zone + 1))) return false;
  in6_addr binary{};
  return inet_pton(AF_INET6, host.substr(0, zone).c_str(), &binary) == 1;
}

bad_address expected(const std::string& why, std::string_view text) {
  return bad_address(
      std::string("expected ").append(form).append(", got ").append(in_quotes(text)).append(": ").append(why));
}

/// The error in a host without brackets; empty if there is none.
std::string_view complaint_about_host(const std::string& host) {
  if (host.empty()) return "the host is missing (0.0.0.0 is every interface)";
  if (host.contains(':')) return "an IPv6 address goes in brackets";
  if (host.find_first_not_of("0123456789.") == std::string::npos)
    return is_ipv4(host) ? "" : "that is not an IPv4 address";
  return is_host_name(host) ? "" : "that is not a host name";
}

boost::system::result<address, bad_address> read_address(std::string_view text, bool is_place) {
  if (const std::size_t scheme = text.find("://"); scheme != std::string_view::npos) {
    const std::string_view bare = text.substr(scheme + 3);
    return expected(
        std::format("an address has no {}: write {}", text.substr(0, scheme + 3), bare.substr(0, bare.find('/'))),
        text);
  }
  address out;
  std::string_view port;
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == std::string_view::npos) return expected("the closing bracket is missing", text);
    out.host = text.substr(1, end - 1);
    // As in Go, any host may stand in brackets. Templates for both families rely on that.
    if (!is_ipv6(out.host) && !complaint_about_host(out.host).empty())
      return expected("the text in brackets is neither an address nor a host name", text);
    port = text.substr(end + 1);
    if (!port.starts_with(':')) return expected("the port is missing", text);
  } else {
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return expected("the port is missing", text);
    out.host = text.substr(0, colon);
    port = text.substr(colon);
    if (const auto complaint = complaint_about_host(out.host); !complaint.empty() && !(is_place && out.host == "*"))
      return expected(std::string(complaint), text);
  }
  const auto number = parse_number(port.substr(1));
  if (!number || (*number == 0 && !is_place) || *number > 65535)
    return expected("a port is a number from 1 to 65535", text);
  out.port = static_cast<std::uint16_t>(*number);
  return out;
}

} // namespace

std::string address::text() const {
  if (is_socket()) return host;
  const bool brackets = host.contains(':');
  return std::format("{}:{}", brackets ? "[" + host + "]" : host, port);
}

bool address::literal() const {
  return is_ipv4(host) || is_ipv6(host);
}

bool address::wildcard() const {
  if (host == "*") return true;
  in_addr four{};
  if (inet_pton(AF_INET, host.c_str(), &four) == 1) return four.s_addr == INADDR_ANY;
  in6_addr six{};
  return inet_pton(AF_INET6, host.c_str(), &six) == 1 && IN6_IS_ADDR_UNSPECIFIED(&six);
}

bool address::loopback() const {
  in_addr four{};
  if (inet_pton(AF_INET, host.c_str(), &four) == 1) return (ntohl(four.s_addr) >> 24) == 127;
  in6_addr six{};
  if (inet_pton(AF_INET6, host.c_str(), &six) == 1) return IN6_IS_ADDR_LOOPBACK(&six);
  return host == "localhost" || is_socket();
}

boost::system::result<address, bad_address> parse_address(std::string_view text) {
  return read_address(text, false);
}

boost::system::result<address, bad_address> parse_place(std::string_view text) {
  if (!text.starts_with("unix://")) return read_address(text, true);
  const std::string_view path = text.substr(std::string_view("unix://").size());
  const auto is_odd = [](unsigned char c) { return c <= ' ' || c == 0x7f || c == ','; };
  if (path.empty() || path.size() > socket_path_max || std::ranges::any_of(path, is_odd))
    return bad_address(std::format("expected a socket's path of 1 to {} bytes without blanks or commas, got {}",
                                   socket_path_max, in_quotes(path)));
  return address{std::string(text), 0};
}

void throw_exception_from_error(const bad_address& e, const boost::source_location& where) {
  boost::throw_exception(std::runtime_error(e.what), where);
}

std::string url::text() const {
  if (at.is_socket()) return (tls ? "unixs" : "unix") + at.host.substr(at.host.find(':'));
  return (tls ? "https://" : "http://") + absl::StrReplaceAll(at.text(), {{"%", "%25"}});
}

boost::system::result<url, bad_address> parse_url(std::string_view text) {
  const auto parts = uri::parse(text);
  const std::string scheme = parts ? absl::AsciiStrToLower(std::string(parts->scheme)) : "";
  const bool is_socket = scheme == "unix" || scheme == "unixs";
  if (!is_socket && scheme != "http" && scheme != "https")
    return bad_address(std::format("expected http://HOST:PORT, https://HOST:PORT, unix://PATH or unixs://PATH, got {}",
                                   in_quotes(text)));
  if (!is_socket && parts->path.size() > 1)
    return bad_address(std::format("expected a URL without a path, got {}", in_quotes(text)));
  std::string place(parts->authority);
  if (is_socket)
    place.insert(0, "unix://").append(parts->path);
  else if (place.starts_with(':'))
    place.insert(0, "0.0.0.0");
  else
    absl::StrReplaceAll({{"%25", "%"}}, &place); // RFC 6874
  const auto at = parse_place(place);
  if (!at) return at.error();
  return url{*at, scheme.ends_with('s')};
}

boost::system::result<url, bad_address> parse_url_or_place(std::string_view text, bool tls) {
  if (text.contains('/')) return parse_url(text);
  const auto at = parse_place(text);
  if (!at) return at.error();
  return url{*at, tls};
}

bool may_lead_to(const address& dialed, const address& bound) {
  const bool hosts_differ = bound.literal() && dialed.literal() && !bound.wildcard() && bound.host != dialed.host;
  return bound.port == dialed.port && !hosts_differ;
}

} // namespace quorumd::config
