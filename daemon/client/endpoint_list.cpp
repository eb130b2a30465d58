#include "daemon/client/endpoint_list.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::client {
namespace {

constexpr std::string_view blanks = " \t\r\n";

std::string_view trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

/// Whether the text is a host without a port: a name, an IPv4 address, or an IPv6 address with or without brackets.
bool is_bare_host(std::string_view text) {
  const auto colons = std::count(text.begin(), text.end(), ':');
  return colons == 0 || text.ends_with(']') || (colons > 1 && !text.starts_with('['));
}

std::optional<coro::endpoint> parse_one(std::string_view text) {
  const bool is_url = text.contains("://");
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!text.starts_with(scheme)) continue;
    text.remove_prefix(scheme.size());
    if (text.ends_with('/')) text.remove_suffix(1);
    break;
  }
  if (text.empty() || text.starts_with("unix:") || text.starts_with('/') || text.contains("://")) return std::nullopt;
  std::string spelled(text);
  if (is_bare_host(text)) {
    if (text.contains(':') && !text.ends_with(']')) spelled = "[" + spelled + "]";
    spelled += ":2379";
  }
  auto at = is_url ? coro::parse_url("http://" + spelled) : coro::parse_endpoint(spelled);
  if (at) at->scheme = coro::scheme::unsaid;
  return at && at->port != 0 ? at : std::nullopt;
}

} // namespace

endpoint_list parse_endpoint_list(std::string_view text) {
  endpoint_list out;
  for (;;) {
    const std::size_t comma = text.find(',');
    const std::string_view one = trimmed(text.substr(0, comma));
    auto at = parse_one(one);
    if (!at) return {.endpoints = {}, .wrong = std::string(one)};
    out.endpoints.push_back({std::move(*at), {}});
    if (comma == std::string_view::npos) return out;
    text.remove_prefix(comma + 1);
  }
}

} // namespace quorumd::client
