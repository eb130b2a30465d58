#include "daemon/api/auth/keyspace_route.hpp"

#include "coro/net.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <vector>

namespace quorumd::api {

std::string comparable_host(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  return absl::AsciiStrToLower({host.data(), host.size()});
}

std::optional<std::string> keyspace_in_host(std::string_view host, std::span<const std::string> domains) {
  const std::string whole = comparable_host(host);
  std::optional<std::string> name;
  for (const std::string& listed : domains) {
    const std::string domain = comparable_host(listed);
    if (whole == domain) return std::nullopt;
    if (!whole.ends_with('.' + domain)) continue;
    const std::size_t length = whole.size() - domain.size() - 1;
    if (!name || length < name->size()) name = whole.substr(0, length); // the longest domain counts
  }
  return name;
}

bool keyspace_hosts::names_another(std::string_view host) const {
  const auto named = keyspace_in_host(host.substr(0, host.find(':')), routes_->common.domains);
  return named && *named != selected_;
}

std::uint16_t keyspace_route::port_at(const client::member_routes* member) const {
  if (member == nullptr || used_.port == 0) return used_.port;
  std::uint16_t found = member->partial ? used_.port : std::uint16_t{0};
  for (const client::port_route& p : member->ports) {
    if (p.keyspace != used_.keyspace) continue;
    if (p.port == used_.port && (p.tls || !used_.tls)) return p.port; // TLS may be optional
    if (p.tls == used_.tls) found = p.port;
  }
  return found;
}

std::string keyspace_route::address_for(node_id member, std::string_view address) const {
  if (how_ == by::nothing) return std::string(address);
  const auto all = routes_.now();
  const client::member_routes* const its = all->of(member);
  const auto at = coro::parse_endpoint(address);
  if (!at || address.starts_with("unix://")) return {};
  if (how_ == by::certificate) return its == nullptr || its->asks_certificates ? std::string(address) : std::string();
  if (how_ == by::port) {
    const std::uint16_t port = port_at(its);
    return port == 0 || all->is_disputed(used_.keyspace, port) ? std::string() : coro::to_string({at->host, port});
  }
  if (std::ranges::count(all->common.domains, comparable_host(at->host)) == 0) return {};
  return coro::to_string({used_.keyspace + '.' + at->host, at->port});
}

void keyspace_route::redirect(client::member_row& row) const {
  if (row.witness) {
    row.client_address.clear();
    row.client_urls.clear();
  }
  if (how_ == by::nothing) return;
  std::vector<std::string> urls;
  const auto add = [&](const std::string& address) {
    const std::string url = (used_.tls ? "https://" : "http://") + address;
    if (!address.empty() && std::ranges::count(urls, url) == 0) urls.push_back(url);
  };
  for (const auto url : absl::StrSplit(row.client_urls, ',', absl::SkipEmpty())) {
    const auto at = coro::parse_url({url.data(), url.size()});
    // A connection without TLS has neither a server name nor a certificate.
    if (at && (how_ == by::port || at->scheme == coro::scheme::tls)) add(address_for(row.id, coro::to_string(*at)));
  }
  row.client_address = address_for(row.id, row.client_address);
  if (urls.empty()) add(row.client_address);
  row.client_urls = absl::StrJoin(urls, ",");
}

} // namespace quorumd::api
