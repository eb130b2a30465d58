#include "daemon/api/auth/route_rules.hpp"

#include "daemon/api/auth/keyspace_route.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::api {

const char* route_rules::doubt_about(const client_arrival& a, bool gets_default) const {
  if (a.is_admin) return nullptr;
  const auto all = routes.now();
  if (all->is_disputed(a.listener, a.port))
    return "other members give this port to another keyspace. Make keyspaces.ports the same on all members";
  if (!gets_default || !a.listener.empty() || a.server_name.empty()) return nullptr;
  if (const auto named = keyspace_in_host(a.server_name, all->common.domains))
    return *named == client::default_keyspace ? nullptr : "the server name selects another keyspace; connect again";

  const std::string host = comparable_host(a.server_name);
  const std::size_t dot = host.find('.');
  if (dot == std::string::npos || host == all->host || std::ranges::count(all->common.domains, host) != 0)
    return nullptr;
  const bool names_keyspace = directory.find(host.substr(0, dot)).has_value();
  if (names_keyspace && host.substr(dot + 1) == all->host)
    return "the server name has a keyspace before this member's host, but keyspaces.domains lacks that host";
  if (!all->is_settled && (names_keyspace || by_default.auth().is_blind()))
    return "the server name may select a keyspace, and this member has yet to hear the routes of the others; ask "
           "another member";
  return nullptr;
}

const char* route_rules::closure_for(const client_arrival& a) const {
  if (a.is_admin) return nullptr;
  const auto all = routes.now();
  const bool is_listed =
      !a.certificate.empty() && std::ranges::count(all->common.default_certificates, a.certificate) != 0;
  if (all->are_lost && !all->own.default_closed && !is_listed)
    return "the keyspace 'default' is closed at this member until all members have answered it, because its file "
           "'routes' is damaged; ask another member";
  if (all->common.default_closed && !is_listed)
    return "the keyspace 'default' is closed to this client (keyspaces.default_closed). Select another keyspace, or "
           "use a listed certificate or the admin socket";
  if (may_miss_certificate(a) && (directory.has_claims() || by_default.auth().is_blind()))
    return "certificates select keyspaces in this cluster, but this member asks for none. Set tls.client_certs as on "
           "the other members";
  return nullptr;
}

bool route_rules::may_miss_certificate(const client_arrival& a) const {
  const auto all = routes.now();
  return a.encrypted && a.listener.empty() && !all->own.asks_certificates && all->common.asks_certificates;
}

} // namespace quorumd::api
