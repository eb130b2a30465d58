#pragma once

#include <boost/system/result.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::config {

/// A host and port to listen on or to connect to. The host is a name, an IPv4 address, or an IPv6 address without
/// brackets. Host names are resolved at each use, not here. The host `unix://PATH` is a Unix socket, and `*` means
/// every interface of IPv4 and IPv6.
struct address {
  std::string host;
  std::uint16_t port = 0;

  /// `host:port`, with brackets around an IPv6 address, or `unix://PATH`.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_socket() const { return host.starts_with("unix://"); }
  /// Whether the host is an IPv4 or IPv6 address, not a name.
  [[nodiscard]] bool literal() const;
  /// Whether the host means every interface. A node can listen there, but not connect to it.
  [[nodiscard]] bool wildcard() const;
  /// Whether only this machine can reach the host: 127.0.0.0/8, ::1, the name localhost, or a Unix socket.
  [[nodiscard]] bool loopback() const;

  friend bool operator==(const address&, const address&) = default;
};

/// The reason why a text is no address, for the user.
struct bad_address {
  bad_address() = default;
  explicit bad_address(std::string w)
      : what(std::move(w)) {}
  std::string what;
};
[[noreturn]] void throw_exception_from_error(const bad_address& e, const boost::source_location& where);

/// Reads `HOST:PORT`: a host name, an IPv4 address, or an IPv6 address in brackets; a port from 1 to 65535.
[[nodiscard]] boost::system::result<address, bad_address> parse_address(std::string_view text);

/// Also reads `unix://PATH`, the host `*`, and the port 0, for which the system chooses one.
[[nodiscard]] boost::system::result<address, bad_address> parse_place(std::string_view text);

/// A place with one of the schemes http, https, unix and unixs.
struct url {
  address at;
  bool tls = false;

  [[nodiscard]] std::string text() const;
  friend bool operator==(const url&, const url&) = default;
};
[[nodiscard]] boost::system::result<url, bad_address> parse_url(std::string_view text);
/// Reads a URL, or a place, which gets `tls`.
[[nodiscard]] boost::system::result<url, bad_address> parse_url_or_place(std::string_view text, bool tls);

/// Whether a dial of the first address may reach a listener at the second. Only literal hosts can be compared.
[[nodiscard]] bool may_lead_to(const address& dialed, const address& bound);

} // namespace quorumd::config
