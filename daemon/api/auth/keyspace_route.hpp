#pragma once

#include "daemon/node/common/members/route_table.hpp"
#include "daemon/protocol/members.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {

/// The host in lower case, without a final dot.
[[nodiscard]] std::string comparable_host(std::string_view host);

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
  keyspace_hosts(std::string selected, std::shared_ptr<const node::cluster_routes> routes)
      : selected_(std::move(selected))
      , routes_(std::move(routes)) {}

  /// `host` is the header Host or :authority, and may have a port.
  [[nodiscard]] bool names_another(std::string_view host) const;

 private:
  std::string selected_;
  std::shared_ptr<const node::cluster_routes> routes_;
};

/// The addresses at which a client finds its keyspace on the other members. Clients replace their endpoints with the
/// list of members, and the usual addresses may lead them to `default`, or to a member that refuses them.
class keyspace_route {
 public:
  /// How the client has selected its keyspace.
  enum class by : std::uint8_t { port, server_name, certificate, nothing };

  /// `used` has the keyspace and the client's port; 0 stands for a Unix socket. The table must outlive this object.
  keyspace_route(const node::route_table& routes, by how, client::port_route used)
      : routes_(routes)
      , how_(how)
      , used_(std::move(used)) {}

  /// Replaces the member's client addresses. They become empty for a witness, and if none leads to the keyspace.
  void redirect(client::member_row& row) const;
  /// Replaces one `host:port` of the member.
  [[nodiscard]] std::string address_for(node_id member, std::string_view address) const;

 private:
  /// 0: the member has no port for the keyspace.
  [[nodiscard]] std::uint16_t port_at(const client::member_routes* member) const;

  const node::route_table& routes_;
  const by how_;
  const client::port_route used_;
};

} // namespace quorumd::api
