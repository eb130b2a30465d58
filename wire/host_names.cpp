#include "wire/host_names.hpp"

#include <absl/strings/ascii.h>
#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <optional>
#include <string>

namespace quorumd::wire {
namespace {

namespace ip = boost::asio::ip;

/// An IPv4 address is mapped to IPv6, so that both ways to write it are equal.
std::optional<ip::address_v6::bytes_type> address_in(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.contains('\0')) return std::nullopt; // the parser would stop there
  boost::system::error_code no_address;
  const ip::address a = ip::make_address(std::string(text), no_address);
  if (no_address) return std::nullopt;
  return (a.is_v4() ? ip::make_address_v6(ip::v4_mapped, a.to_v4()) : a.to_v6()).to_bytes();
}

bool same_name(std::string_view a, std::string_view b) {
  return !a.empty() && a != "." && std::ranges::equal(a, b, {}, absl::ascii_tolower, absl::ascii_tolower);
}

/// Labels are not empty and do not begin with a hyphen. Underscores are common in private networks.
bool is_host_name(std::string_view name) {
  char before = '.';
  for (const char c : name) {
    const bool may_begin = absl::ascii_isalnum(c) || c == '_';
    if (!may_begin && (before == '.' || (c != '.' && c != '-'))) return false;
    before = c;
  }
  return before != '.';
}

} // namespace

bool is_ip_address(std::string_view text) {
  return address_in(text).has_value();
}

bool has_name(const coro::certificate& c, std::string_view name) {
  const auto address = address_in(name);
  return std::ranges::any_of(
      c.names, [&](const std::string& own) { return address ? address_in(own) == address : same_name(own, name); });
}

bool covers_host(const coro::certificate& c, std::string_view host) {
  if (has_name(c, host)) return true;
  if (host.ends_with('.')) host.remove_suffix(1);
  if (is_ip_address(host) || !is_host_name(host)) return false;
  const std::size_t dot = host.find('.');
  return has_name(c, host) || (dot != std::string_view::npos && has_name(c, "*" + std::string(host.substr(dot))));
}

} // namespace quorumd::wire
