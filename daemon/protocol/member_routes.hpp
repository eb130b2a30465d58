#pragma once

#include "daemon/protocol/fields.hpp"
#include "wire/peer_message.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::client {

/// A TCP port for clients.
struct port_route {
  std::string keyspace; ///< empty: its clients select one
  std::uint16_t port = 0;
  bool tls = false;

  friend bool operator==(const port_route&, const port_route&) = default;
};

void fields(auto& f, is<port_route> auto& m) {
  f("keyspace", m.keyspace);
  f("port", m.port);
  f("tls", m.tls);
}

/// The part of a member's configuration that decides which keyspace a client gets.
struct member_routes {
  std::vector<std::string> domains{}; ///< sorted, in lower case, without a final dot
  std::vector<port_route> ports{};
  bool asks_certificates = false; ///< it asks clients with TLS for a certificate
  bool default_closed = false;
  std::vector<std::string> default_certificates{}; ///< sorted
  bool partial = false;                            ///< the lists may lack items

  friend bool operator==(const member_routes&, const member_routes&) = default;
};

void fields(auto& f, is<member_routes> auto& m) {
  constexpr size_rule fits_a_status = at_most(wire::status_bytes_max / 8);
  f("domains", m.domains, fits_a_status);
  f("defaultCertificates", m.default_certificates, fits_a_status);
  f("ports", m.ports, fits_a_status.or_null());
  f("asksCertificates", m.asks_certificates);
  f("defaultClosed", m.default_closed);
  f("partial", m.partial);
}

} // namespace quorumd::client
