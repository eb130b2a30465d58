#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::api {

/// The rights of web pages.
struct web_rules {
  std::vector<std::string> origins; ///< pages of these origins may read answers; `*` means all
  std::vector<std::string> hosts;   ///< names by which requests may address this node; empty or `*` means any

  [[nodiscard]] bool reads(std::string_view origin) const {
    return !origin.empty() && origin.size() <= origin_bytes_max && has(origins, origin);
  }
  /// Whether a page of that origin may call this node, which the request addresses as `host`. Clients other than
  /// browsers send no origin.
  [[nodiscard]] bool may_call(std::string_view origin, std::string_view host) const {
    return origin.empty() || reads(origin) || origin == "http://" + std::string(host) ||
           origin == "https://" + std::string(host);
  }
  /// `host` may have a port.
  [[nodiscard]] bool is_called(std::string_view host) const { return hosts.empty() || has(hosts, without_port(host)); }

 private:
  /// More than a scheme, a DNS name and a port take. A stream keeps its origin until it ends.
  static constexpr std::size_t origin_bytes_max = 512;

  static bool has(const std::vector<std::string>& list, std::string_view item) {
    return std::any_of(list.begin(), list.end(), [&](const std::string& s) { return s == "*" || s == item; });
  }
  /// `[::1]:2379` becomes `::1`.
  static std::string_view without_port(std::string_view host) {
    if (host.starts_with('[')) return host.substr(1, std::min(host.find(']'), host.size()) - 1);
    return host.substr(0, host.find(':'));
  }
};

} // namespace quorumd::api
