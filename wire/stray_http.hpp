#pragma once

#include <cstddef>
#include <format>
#include <span>
#include <string>
#include <string_view>

/// The answer of a port that gets a plain HTTP request, and expects TLS or the members' protocol.
namespace quorumd::wire {

/// By this header, a standby tells quorumd's ports from etcd's. It needs no certificate and no user for that.
inline constexpr std::string_view own_server_header = "\r\nServer: quorumd\r\n";

[[nodiscard]] inline bool speaks_http(std::span<const std::byte> first) {
  const std::string_view text(reinterpret_cast<const char*>(first.data()), first.size());
  return text.starts_with("GET ") || text.starts_with("POST ") || text.starts_with("PUT ") || text.starts_with("HEAD ");
}

[[nodiscard]] inline std::string http_refusal(std::string_view why) {
  return std::format(
      "HTTP/1.1 400 Bad Request{}Content-Type: text/plain\r\nContent-Length: {}\r\nConnection: close\r\n\r\n"
      "{}",
      own_server_header, why.size(), why);
}

} // namespace quorumd::wire
