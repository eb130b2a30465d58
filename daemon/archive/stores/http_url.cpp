#include "daemon/archive/stores/http_url.hpp"

#include "consensus/types/hex.hpp"

#include <absl/strings/ascii.h>
#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <charconv>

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
  coro::scheme scheme = usual;
  if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
    const std::string name = absl::AsciiStrToLower(std::string(text.substr(0, end)));
    if (name != "http" && name != "https") return std::nullopt;
    scheme = name == "https" ? coro::scheme::tls : coro::scheme::plain;
    text.remove_prefix(end + 3);
  }
  http_url url;
  if (const std::size_t slash = text.find('/'); slash != std::string_view::npos) {
    url.path = text.substr(slash);
    text = text.substr(0, slash);
  }
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    url.user_info = percent_decoded(text.substr(0, at));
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

std::string percent_encoded(std::string_view text, std::string_view plain) {
  std::string out;
  for (const char c : text)
    if (absl::ascii_isalnum(c) || plain.contains(c))
      out += c;
    else
      append_percent_escape(out, static_cast<std::uint8_t>(c));
  return out;
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    std::uint8_t byte = 0;
    const bool is_escape = text.size() >= 3 && text.front() == '%' &&
                           std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3;
    out += is_escape ? static_cast<char>(byte) : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return out;
}

std::string query_text(const std::map<std::string, std::string>& fields) {
  std::string text;
  for (const auto& [name, value] : fields) text += (text.empty() ? "" : "&") + name + '=' + percent_encoded(value);
  return text;
}

bool is_one_word(std::string_view text) {
  return std::ranges::all_of(text, absl::ascii_isgraph);
}

} // namespace quorumd::archive
