#include "daemon/cli/cluster/route_settings.hpp"

#include "config/address.hpp"

#include <absl/strings/str_join.h>

#include <set>

namespace quorumd::cli {

std::vector<std::string> route_settings(const client::member_routes& r, std::string_view host) {
  std::set<std::string> ports;
  for (const client::port_route& p : r.ports)
    if (!p.keyspace.empty()) ports.insert(p.keyspace + "=" + config::url{{std::string(host), p.port}, p.tls}.text());
  std::vector<std::string> all;
  if (!ports.empty()) all.push_back("keyspaces.ports=" + absl::StrJoin(ports, ","));
  if (!r.domains.empty()) all.push_back("keyspaces.domains=" + absl::StrJoin(r.domains, ","));
  if (r.default_closed) all.emplace_back("keyspaces.default_closed=true");
  if (!r.default_certificates.empty())
    all.push_back("keyspaces.default_certificates=" + absl::StrJoin(r.default_certificates, ","));
  return all;
}

} // namespace quorumd::cli
