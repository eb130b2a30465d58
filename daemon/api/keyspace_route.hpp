#pragma once

#include "daemon/client/members.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::api {

/// The keyspace's name in a TLS server name: `blue` in `blue.n1.example`, if `domains` has `n1.example`. Nothing: the
/// server name is one of the domains, or is under none. The result is in lower case, and may be no valid name.
[[nodiscard]] std::optional<std::string> keyspace_in_host(std::string_view host, std::span<const std::string> domains);

inline constexpr const char* misdirected_request = "the request's host names another keyspace than that of its "
                                                   "connection. Connect with TLS, and send that host as the "
                                                   "server name";

/// Finds requests that are meant for another keyspace than that of their connection. A connection without TLS has no
/// server name, and a client of HTTP/2 may use one connection for all hosts of a certificate.
class keyspace_hosts {
 public:
  /// The domains must outlive this object.
  keyspace_hosts(std::string selected, std::span<const std::string> domains)
      : selected_(std::move(selected))
      , domains_(domains) {}

  /// `host` is the header Host or :authority, and may have a port.
  [[nodiscard]] bool names_another(std::string_view host) const;

 private:
  std::string selected_;
  std::span<const std::string> domains_;
};

/// The addresses at which a client finds its keyspace on the other members, if an address selected that keyspace.
/// Clients replace their endpoints with the list of members, and the usual addresses would lead them to `default`.
class keyspace_route {
 public:
  /// Every member serves the keyspace on this port. 0 stands for a Unix socket, which no other member has.
  keyspace_route(std::uint16_t port, bool tls)
      : port_(port)
      , tls_(tls) {}
  /// Members whose host is one of the domains serve the keyspace at `NAME.HOST`.
  keyspace_route(std::string name, std::vector<std::string> domains)
      : name_(std::move(name))
      , domains_(std::move(domains)) {}

  /// Replaces the member's client addresses. They become empty if none leads to the keyspace.
  void redirect(client::member_row& row) const;
  /// The same for one `host:port`.
  [[nodiscard]] std::string address_for(std::string_view address) const;

 private:
  std::uint16_t port_ = 0;
  bool tls_ = true;
  std::string name_; ///< empty: the port selects
  std::vector<std::string> domains_;
};

} // namespace quorumd::api
