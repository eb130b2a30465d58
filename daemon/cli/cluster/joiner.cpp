#include "daemon/cli/cluster/joiner.hpp"

#include "config/address.hpp"
#include "config/variables.hpp"
#include "daemon/cli/cluster/member_table.hpp"
#include "daemon/cli/cluster/route_settings.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <algorithm>
#include <format>

namespace quorumd::cli {
namespace {

/// The client address through which new members join: the leader's if it stays, otherwise that of another voter that
/// stays.
std::string_view whom_to_ask(const client::member_change& c, const client::members_reply& m,
                             std::string_view endpoint) {
  const std::vector<std::string> names = new_names(c);
  std::string_view found;
  for (const client::member_row& r : m.rows) {
    const bool changes =
        std::any_of(c.members.begin(), c.members.end(), [&](const auto& s) { return s.name == r.name; });
    const bool is_new = std::ranges::contains(names, r.name);
    if (changes || is_new || r.role != client::member_role::voter || r.client_address.empty()) continue;
    if (found.empty() || r.leader) found = r.client_address;
  }
  return found.empty() ? endpoint : found;
}

bool is_loopback(std::string_view text) {
  const auto at = config::parse_address(text);
  return at.has_value() && at->loopback();
}

/// The client address that belongs to a peer address: the port below it.
std::string client_listen_of(std::string_view peer) {
  const auto at = config::parse_address(peer);
  if (at.has_error() || at->port == 1) return "HOST:PORT";
  return config::address{at->host, static_cast<std::uint16_t>(at->port - 1)}.text();
}

std::vector<std::string> route_settings_of(const joiner& j) {
  const auto at = config::parse_address(j.client);
  return route_settings(j.routes, at.has_value() ? at->host : "HOST");
}

} // namespace

std::string joiner::command() const {
  std::string more;
  for (const std::string& setting : route_settings_of(*this)) more += std::format(" --set {}", shell_word(setting));
  return std::format("quorumd serve --join {}{} --set node.name={} --set listen.peer={} --set listen.client={}{} "
                     "--data-dir /var/lib/quorumd",
                     shell_word(contact), is_invited ? " --token TOKEN" : "", shell_word(name), shell_word(peer),
                     shell_word(client), more);
}

std::vector<std::string> joiner::steps() const {
  std::vector<std::string> all;
  const auto at = config::parse_address(peer);
  if (is_invited)
    all.push_back(std::format("unless {} has a certificate, get a TOKEN for it. Ask the member at {}, which must be no "
                              "witness: quorumd invite {} --host {} --dir CA_FOLDER",
                              name, contact, shell_word(name), shell_word(at.has_value() ? at->host : "HOST")));
  all.push_back(std::format("start {} on its machine: {}", name, command()));
  all.push_back(std::format(
      "or put these into its /etc/default/quorumd, one in each line, and run 'systemctl enable --now quorumd': "
      "QUORUMD_NODE_NAME={} QUORUMD_CLUSTER_JOIN={} QUORUMD_LISTEN_PEER={} QUORUMD_LISTEN_CLIENT={}{}",
      shell_word(name), shell_word(contact), shell_word(peer), shell_word(client),
      is_invited ? " QUORUMD_TOKEN=TOKEN" : ""));
  for (const std::string& setting : route_settings_of(*this)) {
    const std::size_t sign = setting.find('=');
    all.back() +=
        std::format(" {}={}", config::variable_of(setting.substr(0, sign)), shell_word(setting.substr(sign + 1)));
  }
  if (routes.partial)
    all.push_back(std::format(
        "copy the section keyspaces of another member's configuration to {}, because these steps lack a part of it",
        name));
  if (!routes.domains.empty())
    all.push_back(
        std::format("for tenants that select by server name, {} needs a host name in advertise.client, and a "
                    "certificate for it and for '*.' before it. Add that host to keyspaces.domains on every member",
                    name));
  return all;
}

std::vector<joiner> joiners_of(const client::member_change& c, const client::members_reply& m,
                               std::string_view endpoint, bool with_tls) {
  std::string whom(with_tls ? endpoint : whom_to_ask(c, m, endpoint));
  for (const std::string_view instead : {endpoint, std::string_view("HOST:PORT")})
    if (const auto at = config::parse_address(whom); at.has_value() && at->wildcard()) whom = instead;
  const std::vector<std::string> names = new_names(c);
  std::vector<joiner> all;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto row = std::ranges::find(m.rows, names[i], &client::member_row::name);
    const std::string& given = c.members[i].address;
    const std::string address = !given.empty() || row == m.rows.end() ? given : row->address;
    // Another machine cannot reach a loopback address.
    const bool reachable = !is_loopback(whom) || is_loopback(address);
    all.push_back({.name = names[i],
                   .contact = reachable ? whom : "HOST:PORT",
                   .peer = address.empty() ? "HOST:PORT" : address,
                   .client = client_listen_of(address),
                   .is_invited = with_tls});
  }
  return all;
}

} // namespace quorumd::cli
