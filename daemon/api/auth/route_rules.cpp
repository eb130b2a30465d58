#include "daemon/api/auth/route_rules.hpp"

#include "daemon/api/auth/keyspace_route.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorumd::api {

const char* describe(route_fault f) {
  switch (f) {
  case route_fault::disputed_port:
    return "other members give this port to another keyspace. Make keyspaces.ports the same on all members";
  case route_fault::other_server_name:
    return "the server name selects another keyspace; connect again";
  case route_fault::unlisted_domain:
    return "the server name has a keyspace before this member's host, but keyspaces.domains lacks that host";
  case route_fault::routes_unheard:
    return "the server name may select a keyspace, and this member has yet to hear the routes of the others; ask "
           "another member";
  case route_fault::routes_lost:
    return "the keyspace 'default' is closed at this member until all members have answered it, because its file "
           "'routes' is damaged; ask another member";
  case route_fault::default_closed:
    return "the keyspace 'default' is closed to this client (keyspaces.default_closed). Select another keyspace, or "
           "use a listed certificate or the admin socket";
  case route_fault::certificate_unasked:
    return "certificates select keyspaces in this cluster, but this member asks for none. Set tls.client_certs as on "
           "the other members";
  case route_fault::claims_unknown:
    return "this member is unavailable: it lags or reaches no majority, so it cannot tell whether another keyspace "
           "lists the client's certificate; ask another member";
  case route_fault::certificate_moved:
    return "the keyspace of the client's certificate has changed; connect again";
  case route_fault::domains_learned:
    return "this member has learned keyspaces.domains from the others; connect again";
  case route_fault::admission_unknown:
    return "this member is a witness or may lag, so it cannot tell whether the keyspace 'default' admits this client; "
           "ask another member";
  case route_fault::keyspace_deleted:
    return "the keyspace was deleted";
  case route_fault::keyspace_reloaded:
    return "this member has loaded the keyspace again; connect again";
  case route_fault::no_longer_admitted:
    return "the keyspace no longer admits this client";
  }
  std::unreachable();
}

std::optional<route_fault> route_rules::doubt_about(const client_arrival& a, bool gets_default) const {
  if (a.is_admin) return std::nullopt;
  const auto all = routes.now();
  if (all->is_disputed(a.listener, a.port)) return route_fault::disputed_port;
  if (!gets_default || !a.listener.empty() || a.server_name.empty()) return std::nullopt;
  if (const auto named = keyspace_in_host(a.server_name, all->common.domains))
    return *named == client::default_keyspace ? std::nullopt : std::optional(route_fault::other_server_name);

  const std::string host = comparable_host(a.server_name);
  const std::size_t dot = host.find('.');
  if (dot == std::string::npos || host == all->host || std::ranges::count(all->common.domains, host) != 0)
    return std::nullopt;
  const bool names_keyspace = directory.find(host.substr(0, dot)).has_value();
  if (names_keyspace && host.substr(dot + 1) == all->host) return route_fault::unlisted_domain;
  if (!all->is_settled && (names_keyspace || by_default.auth().is_blind())) return route_fault::routes_unheard;
  return std::nullopt;
}

std::optional<route_fault> route_rules::closure_for(const client_arrival& a) const {
  if (a.is_admin) return std::nullopt;
  const auto all = routes.now();
  const bool is_listed =
      !a.certificate.empty() && std::ranges::count(all->common.default_certificates, a.certificate) != 0;
  if (all->are_lost && !all->own.default_closed && !is_listed) return route_fault::routes_lost;
  if (all->common.default_closed && !is_listed) return route_fault::default_closed;
  if (may_miss_certificate(a) && (directory.has_claims() || by_default.auth().is_blind()))
    return route_fault::certificate_unasked;
  return std::nullopt;
}

bool route_rules::may_miss_certificate(const client_arrival& a) const {
  const auto all = routes.now();
  return a.encrypted && a.listener.empty() && !all->own.asks_certificates && all->common.asks_certificates;
}

} // namespace quorumd::api
