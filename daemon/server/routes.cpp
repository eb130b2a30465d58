#include "daemon/server/routes.hpp"

#include "daemon/api/keyspace_route.hpp"
#include "daemon/server/listeners.hpp"

#include <algorithm>
#include <set>
#include <string>

namespace quorumd::daemon {

client::member_routes routes_of(const config::settings& s) {
  const bool has_tls = s.tls.clients != config::tls_use::off;
  std::set<std::string> domains;
  for (const std::string& domain : s.keyspaces.domains) domains.insert(api::comparable_host(domain));
  const std::set certificates(s.keyspaces.default_certificates.begin(), s.keyspaces.default_certificates.end());
  client::member_routes r{.domains = {domains.begin(), domains.end()},
                          .asks_certificates = has_tls && s.tls.client_certs != config::tls_use::off,
                          .default_closed = s.keyspaces.default_closed,
                          .default_certificates = {certificates.begin(), certificates.end()}};
  for (const client_listener& l : client_listeners(s))
    if (!l.only_metrics && l.at.port != 0) r.ports.push_back({l.keyspace, l.at.port, has_tls && !l.plain});
  return r;
}

/// Members under a charter do not trust each other, so they wait for no routes.
std::shared_ptr<node::route_table> route_table_of(const config::settings& s) {
  const config::address& at = s.advertise.client;
  const std::string host = at.literal() || at.is_socket() ? std::string() : api::comparable_host(at.host);
  return std::make_shared<node::route_table>(routes_of(s), host, s.cluster.by_charter());
}

bool routes_lack_tls(const config::settings& s) {
  const auto is_secure_port = [](const client_listener& l) { return !l.keyspace.empty() && !l.plain; };
  return s.tls.clients == config::tls_use::off &&
         (!s.keyspaces.domains.empty() || std::ranges::any_of(client_listeners(s), is_secure_port));
}

} // namespace quorumd::daemon
