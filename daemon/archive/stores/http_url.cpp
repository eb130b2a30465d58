#include "daemon/archive/stores/http_url.hpp"

#include "wire/uri/uri.hpp"

#include <absl/strings/ascii.h>
#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <format>

namespace quorumd::archive {

namespace {

std::string usual_port_suffix(coro::scheme s) {
  return s == coro::scheme::tls ? ":443" : ":80";
}

} // namespace

std::string http_url::host() const {
  std::string text = coro::to_string(server);
  if (text.ends_with(usual_port_suffix(server.scheme))) text.erase(text.rfind(':'));
  return text;
}

std::optional<http_url> parse_http_url(std::string_view text, coro::scheme usual) {
  if (!is_one_word(text)) return std::nullopt;
  const std::string whole = std::format("{}{}",
                                        text.contains("://")         ? ""
                                        : usual == coro::scheme::tls ? "https://"
                                                                     : "http://",
                                        text);
  const auto parts = uri::parse(whole);
  const std::string name = parts ? absl::AsciiStrToLower(std::string(parts->scheme)) : "";
  if (name != "http" && name != "https") return std::nullopt;
  const coro::scheme scheme = name == "https" ? coro::scheme::tls : coro::scheme::plain;
  http_url url;
  if (!parts->path.empty()) url.path = parts->path;
  text = parts->authority;
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    url.user_info = uri::decoded_where_valid(text.substr(0, at)); // a password may have a raw %
    text.remove_prefix(at + 1);
  }
  const bool has_port = text.contains(':') && !text.ends_with(']');
  const auto server = coro::parse_endpoint(std::string(text) + (has_port ? "" : usual_port_suffix(scheme)));
  if (!server) return std::nullopt;
  url.server = {server->host, server->port, scheme};
  return url;
}

bool is_loopback_host(const std::string& host) {
  boost::system::error_code is_name;
  const auto address = boost::asio::ip::make_address(host, is_name);
  return is_name ? absl::AsciiStrToLower(host) == "localhost" : address.is_loopback();
}

std::string query_text(const std::map<std::string, std::string>& fields) {
  std::string text;
  for (const auto& [name, value] : fields)
    text += std::format("{}{}={}", text.empty() ? "" : "&", name, uri::encoded(value));
  return text;
}

bool is_one_word(std::string_view text) {
  return std::ranges::all_of(text, absl::ascii_isgraph);
}

} // namespace quorumd::archive
