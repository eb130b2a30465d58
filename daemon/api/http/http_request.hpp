#pragma once

#include "daemon/api/http/http_response.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::api {

/// The parts of a request that decide its route, in any version of HTTP.
struct routed_request {
  std::string method;
  std::string host;
  std::string path;
  std::string query;
  std::string origin; ///< empty: the request does not come from a web page

  [[nodiscard]] bool is_read() const { return method == "GET" || method == "HEAD"; }
};

// A plain request is one that is no call of etcd's API, such as a health check. Its connection gives it an id.

/// A plain request with a larger body is refused.
inline constexpr std::size_t plain_body_bytes_max = std::size_t{64} * 1024;

/// The service knows plain requests by numbers that no call has.
[[nodiscard]] constexpr std::uint64_t plain_number(std::int32_t id) {
  return std::uint64_t{1} << 32 | static_cast<std::uint32_t>(id);
}
[[nodiscard]] constexpr bool is_plain_number(std::uint64_t number) {
  return (number >> 32 & 1) != 0;
}

/// The connection of plain requests.
class http_responder {
 public:
  /// Called once for each request, maybe before http_router::serve() returns. The client may have left.
  virtual void respond(std::int32_t id, const http_response& r) = 0;
  [[nodiscard]] virtual bool is_awaited(std::int32_t id) const = 0;
  /// The response takes long. The connection must notice if the client leaves, and call http_router::cancel().
  virtual void will_last(std::int32_t id) = 0;

 protected:
  ~http_responder() = default;
};

/// The paths of etcd's API. Any loop may ask.
class etcd_paths {
 public:
  struct refusal {
    unsigned status = 0;
    std::string json;
  };

  virtual ~etcd_paths() = default;

  /// Whether the path names a call in JSON.
  [[nodiscard]] virtual bool has_call(std::string_view path) const = 0;
  /// The answer to a request that begins no call. Nothing: the path is outside the API in JSON.
  [[nodiscard]] virtual std::optional<refusal> refusal_of(std::string_view path) const = 0;
  /// The label `grpc_type` for a path such as `/etcdserverpb.KV/Put`.
  [[nodiscard]] virtual std::string_view grpc_type_of(std::string_view grpc_path) const = 0;
};

} // namespace quorumd::api
