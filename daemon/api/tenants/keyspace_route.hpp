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
