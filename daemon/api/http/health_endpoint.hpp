#pragma once

#include "daemon/api/etcd_gateway.hpp"
#include "daemon/api/http/http_exchange.hpp"
#include "daemon/api/service.hpp"
#include "wire/byte_buffer.hpp"

#include <cstdint>
#include <string_view>

namespace quorumd::api {

/// Serves /health, /livez and /readyz as etcd does. Each check is a read that the group answers.
class health_endpoint {
 public:
  health_endpoint(service& s, http_exchange& exchange, etcd_gateway& gateway)
      : service_(s)
      , exchange_(exchange)
      , gateway_(gateway) {}

  [[nodiscard]] static bool has_path(std::string_view path);

  // On the connection's loop.
  void serve(std::string_view path, std::string_view query);
  /// Responds with the reply that encode() made.
  void take_reply(std::string_view reply);

  // On the group's loop.
  /// Appends the reply to a check. `error` is empty if the read succeeded.
  void encode(wire::byte_buffer& out, const node::reply_to& to, std::string_view error);

 private:
  /// Determines the form of the response. It travels as the request's slot, and as the first byte of the reply.
  enum class check : std::uint8_t { health, health_but_for_space, live, ready, live_verbose, ready_verbose };

  void begin(check kind, bool serializable);
  void respond(check kind, std::string_view trouble);

  service& service_;
  http_exchange& exchange_;
  etcd_gateway& gateway_;
};

} // namespace quorumd::api
