#pragma once

#include "config/config.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::daemon {

/// An address for clients or for monitoring.
struct client_listener {
  const char* key; ///< in the configuration
  config::address at;
  bool only_metrics = false;
  bool plain = false;     ///< otherwise tls.clients or tls.metrics decides
  bool or_plain = false;  ///< it is named with both schemes, so it takes both kinds of connection
  std::string keyspace{}; ///< empty: its clients select one
};

[[nodiscard]] inline std::vector<client_listener> client_listeners(const config::settings& whole) {
  const config::listen_settings& s = whole.listen;
  std::vector<client_listener> all{{"listen.client", s.client}};
  if (s.has_client_plain()) all.push_back({"listen.client_plain", s.client_plain, false, true});
  if (s.has_metrics()) all.push_back({"listen.metrics", s.metrics, true});
  const auto add = [&](const char* key, const config::url& u, bool metrics) {
    const auto secure = std::ranges::find_if(
        all, [&](const client_listener& l) { return l.at == u.at && l.only_metrics == metrics && !l.plain; });
    if (!u.tls && secure != all.end() && (u.at.port != 0 || u.at.is_socket()))
      secure->or_plain = true;
    else
      all.push_back({key, u.at, metrics, !u.tls});
  };
  for (const std::string& more : s.more_clients) add("listen.more_clients", *config::parse_url(more), false);
  for (const std::string& more : s.more_metrics) add("listen.more_metrics", *config::parse_url(more), true);
  for (const std::string& item : whole.keyspaces.ports) {
    const std::size_t sign = item.find('=');
    const config::url u = *config::parse_url(item.substr(sign + 1));
    all.push_back({.key = "keyspaces.ports", .at = u.at, .plain = !u.tls, .keyspace = item.substr(0, sign)});
  }
  return all;
}

} // namespace quorumd::daemon
