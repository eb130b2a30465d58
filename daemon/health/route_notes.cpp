#include "daemon/health/route_notes.hpp"

#include "config/phrases/phrases.hpp"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <format>
#include <map>
#include <optional>
#include <set>

namespace quorumd::health {
namespace {

using client::member_routes;
using phrases::append_escaped;
using phrases::listed;

constexpr const char* how_to_close_default =
    "Set keyspaces.default_closed=true on every member, or run 'quorumd auth enable'";

bool leads_to_tenants(const member_routes& r) {
  return r.partial || !r.domains.empty() ||
         std::ranges::any_of(r.ports, [](const auto& p) { return !p.keyspace.empty(); });
}

/// `KEY (n1, n2 against n3)`. `value_of` returns nothing for a member that does not count.
template <class ValueOf>
std::string route_difference(status_rows rows, const char* key, ValueOf value_of) {
  std::map<std::string, std::string> members; // by value
  for (const client::status_row& r : rows) {
    const std::optional<std::string> value =
        r.routes ? std::optional<std::string>(value_of(r, *r.routes)) : std::nullopt;
    if (!value) continue;
    std::string& names = members[*value];
    if (!names.empty()) names += ", ";
    append_escaped(names, r.name);
  }
  if (members.size() < 2) return {};
  std::set<std::string> sides;
  for (const auto& [value, names] : members) sides.insert(names);
  return std::format("{} ({})", key, absl::StrJoin(sides, " against "));
}

/// Members on one machine need different numbers. So a number counts only if it has several meanings.
std::string port_difference(status_rows rows) {
  if (std::ranges::any_of(rows, [](const auto& r) { return r.routes && r.routes->partial; })) return {};
  std::map<std::uint16_t, std::set<std::string>> meanings;
  for (const client::status_row& r : rows)
    if (r.routes)
      for (const client::port_route& p : r.routes->ports) meanings[p.port].insert(p.keyspace);
  return route_difference(rows, "keyspaces.ports", [&](const client::status_row& row, const member_routes& r) {
    std::set<std::string> all;
    for (const client::port_route& p : r.ports)
      if (!p.keyspace.empty())
        all.insert(p.keyspace + (p.tls ? "=https:" : "=http:") +
                   std::to_string(meanings[p.port].size() > 1 ? p.port : 0));
    return row.witness ? std::nullopt : std::optional(absl::StrJoin(all, ","));
  });
}

std::optional<condition> differing_routes(status_rows rows) {
  const auto of = [rows](const char* key, auto value_of) {
    return route_difference(rows, key, [&](const auto&, const member_routes& r) { return value_of(r); });
  };
  std::vector<std::string> all{
      of("keyspaces.domains", [](const auto& r) { return absl::StrJoin(r.domains, ","); }), port_difference(rows),
      of("keyspaces.default_closed", [](const auto& r) { return r.default_closed ? "true" : "false"; }),
      of("keyspaces.default_certificates", [](const auto& r) { return absl::StrJoin(r.default_certificates, ","); })};
  if (std::ranges::any_of(rows, &client::status_row::has_keyspaces))
    all.push_back(of("tls.client_certs", [](const auto& r) { return r.asks_certificates ? "on" : "off"; }));
  std::erase(all, "");
  if (all.empty()) return {};
  return condition{.code = name_of(code::routes_differ),
                   .title = "Routes to keyspaces differ",
                   .text = std::format("the members' routes to keyspaces differ in {}.", listed(all)),
                   .advice = "Make the configurations equal, and restart the changed members."};
}

std::optional<condition> inherited_closure(status_rows rows) {
  std::map<std::string, std::vector<std::string>> members; // by reason
  for (const client::status_row& r : rows)
    if (r.open && !r.default_closure.empty() && r.routes && !r.routes->default_closed)
      members[r.default_closure].push_back(r.name);
  if (members.empty()) return {};
  std::string text;
  for (const auto& [why, names] : members) {
    text += text.empty() ? "the keyspace 'default' is closed at " : ". It is closed at ";
    text += std::format("{}, because ", listed(names));
    append_escaped(text, why);
  }
  return condition{.code = name_of(code::default_closed_by_others),
                   .title = "The keyspace 'default' is closed",
                   .text = text + ".",
                   .advice = "Give all members the same keyspaces.default_closed."};
}

std::optional<condition> open_default(status_rows rows) {
  const auto has_tenants = [](const auto& r) { return r.has_keyspaces || (r.routes && leads_to_tenants(*r.routes)); };
  if (std::ranges::none_of(rows, has_tenants)) return {};
  const auto closes = [](const auto& r) {
    return !r.default_closure.empty() || (r.routes && r.routes->default_closed);
  };
  std::vector<std::string> open;
  for (const client::status_row& r : rows)
    if (r.open && !closes(r)) open.push_back(r.name);
  if (open.empty()) return {};
  const bool others_close = std::ranges::any_of(rows, closes);
  return condition{
      .code = name_of(code::default_open),
      .title = "The keyspace 'default' is open",
      .text = std::format(
          "the keyspace 'default' is open to every client{}, so tenants whose route is missing share its keys.",
          others_close ? std::format(" at {}", listed(open)) : std::string()),
      .advice = std::string(how_to_close_default) + "."};
}

} // namespace

std::vector<condition> route_notes(status_rows rows) {
  std::vector<condition> all;
  for (const auto find : {differing_routes, inherited_closure, open_default})
    if (std::optional<condition> c = find(rows)) all.push_back(std::move(*c));
  return all;
}

std::string open_default_after_restore(const member_routes& r, bool has_keyspaces) {
  if (r.default_closed || !(has_keyspaces || leads_to_tenants(r) || r.asks_certificates)) return {};
  return std::format("the keyspace 'default' is open to every client, unless the backup has authentication on. If "
                     "keyspaces were created after the backup, their tenants can get 'default' and share its keys. {}",
                     how_to_close_default);
}

} // namespace quorumd::health
