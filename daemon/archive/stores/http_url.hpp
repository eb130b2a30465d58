#pragma once

#include "coro/net.hpp"

#include <map>

namespace quorumd::archive {

struct http_url {
  coro::endpoint server;   ///< its scheme is `plain` or `tls`
  std::string path = "/";  ///< with the query
  std::string user_info{}; ///< USER:PASSWORD, decoded

  /// The value of the header `Host`, which omits the scheme's usual port.
  [[nodiscard]] std::string host() const;
};

/// Reads `[http[s]://][USER:PASSWORD@]HOST[:PORT][/PATH]`. `usual` applies if the text names no scheme.
[[nodiscard]] std::optional<http_url> parse_http_url(std::string_view text, coro::scheme usual);

/// Whether the name or address means this machine.
[[nodiscard]] bool is_loopback_host(const std::string& host);

/// `NAME=VALUE&…`, sorted by name.
[[nodiscard]] std::string query_text(const std::map<std::string, std::string>& fields);

/// Whether the text has only visible ASCII characters, so that it cannot end a header or a request line.
[[nodiscard]] bool is_one_word(std::string_view text);

} // namespace quorumd::archive
