#include "daemon/api/keyspace_route.hpp"

#include "coro/net.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>

namespace quorumd::api {
namespace {

std::string comparable_host(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  return absl::AsciiStrToLower({host.data(), host.size()});
}

} // namespace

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
  const auto named = keyspace_in_host(host.substr(0, host.find(':')), domains_);
  return named && *named != selected_;
}

std::string keyspace_route::address_for(std::string_view address) const {
  const auto at = coro::parse_endpoint(address);
  if (!at || address.starts_with("unix://")) return {};
  if (name_.empty()) return port_ == 0 ? std::string() : coro::to_string({at->host, port_});
  const auto is_host = [&](const std::string& domain) { return comparable_host(domain) == comparable_host(at->host); };
  return std::ranges::any_of(domains_, is_host) ? coro::to_string({name_ + '.' + at->host, at->port}) : std::string();
}

void keyspace_route::redirect(client::member_row& row) const {
  std::vector<std::string> urls;
  const auto add = [&](const std::string& address) {
    const std::string url = (tls_ ? "https://" : "http://") + address;
    if (!address.empty() && std::ranges::count(urls, url) == 0) urls.push_back(url);
  };
  for (const auto url : absl::StrSplit(row.client_urls, ',', absl::SkipEmpty())) {
    const auto at = coro::parse_url({url.data(), url.size()});
    // A connection without TLS has no server name.
    if (at && (name_.empty() || at->scheme == coro::scheme::tls)) add(address_for(coro::to_string(*at)));
  }
  row.client_address = address_for(row.client_address);
  if (urls.empty()) add(row.client_address);
  row.client_urls = absl::StrJoin(urls, ",");
}

} // namespace quorumd::api
