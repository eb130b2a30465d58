#pragma once

#include "daemon/api/http/http_request.hpp"
#include "daemon/api/session/service.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Serves /health, /livez and /readyz as etcd does. Each check is a read that the group answers.
class health_endpoint {
 public:
  health_endpoint(service& s, http_responder& client)
      : service_(s)
      , session_(s.outbox().session())
      , client_(client) {}

  [[nodiscard]] static bool has_path(std::string_view path);

  // On the connection's loop.
  void serve(std::int32_t id, std::string_view path, std::string_view query);
  /// Responds with the reply that encode() made.
  void take_reply(std::int32_t id, std::string_view reply);

  // On the group's loop.
  /// The reply to a check. `error` is empty if the read succeeded.
  [[nodiscard]] std::string encode(const node::reply_to& to, std::string_view error) const;

 private:
  /// Determines the form of the response. It travels as the request's slot, and as the first byte of the reply.
  enum class check : std::uint8_t { health, health_but_for_space, live, ready, live_verbose, ready_verbose };

  void begin(std::int32_t id, check kind, bool serializable);
  void respond(std::int32_t id, check kind, std::string_view trouble);

  service& service_;
  const session_context& session_; ///< for the group's loop
  http_responder& client_;
};

} // namespace quorumd::api
