#pragma once

#include "daemon/api/http/http_response.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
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

/// Guards the HTTP requests of one connection, and serves the plain ones: those that are no calls of etcd's API, such
/// as a health check. The connection gives each request an id. Belongs to the connection's loop, except encode().
class http_routes {
 public:
  /// A plain request with a larger body is refused.
  static constexpr std::size_t body_bytes_max = std::size_t{64} * 1024;

  /// The connection.
  class responder {
   public:
    /// Called once for each request, maybe before serve() returns. The client may have left.
    virtual void respond(std::int32_t id, const http_response& r) = 0;
    [[nodiscard]] virtual bool is_awaited(std::int32_t id) const = 0;
    /// The response takes long. The connection must notice if the client leaves, and call cancel().
    virtual void will_last(std::int32_t id) = 0;

   protected:
    ~responder() = default;
  };
  using factory = std::function<std::unique_ptr<http_routes>(service&, responder&)>;

  struct verdict {
    bool may_call = false;    ///< the path names a call in JSON, and the request may begin it
    bool shares_body = false; ///< the request's origin may read the response (CORS)
  };

  /// The service knows plain requests by numbers that no call has.
  [[nodiscard]] static constexpr std::uint64_t number_of(std::int32_t id) {
    return plain_bit | static_cast<std::uint32_t>(id);
  }
  [[nodiscard]] static constexpr bool is_plain(std::uint64_t number) { return (number & plain_bit) != 0; }

  virtual ~http_routes() = default;

  [[nodiscard]] virtual verdict judge(const routed_request& r) const = 0;
  /// Serves or refuses a complete request that began no call. The caller must submit the service's requests afterwards.
  virtual void serve(std::int32_t id, const routed_request& r) = 0;
  /// Ends a request that lasts early. Other requests end soon anyway.
  virtual void cancel(std::int32_t id) = 0;

  /// The service has refused the request with that number.
  virtual void refuse(std::uint64_t number, std::string_view why) = 0;
  /// On the group's loop: the reply to a read. `error` is empty if the read succeeded.
  [[nodiscard]] virtual std::string encode(const node::reply_to& to, std::string_view error) const = 0;
  /// Takes the result of encode().
  virtual void take_reply(std::int32_t id, std::string_view reply) = 0;

 private:
  static constexpr std::uint64_t plain_bit = std::uint64_t{1} << 32;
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
