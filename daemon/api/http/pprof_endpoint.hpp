#pragma once

#include "daemon/api/http/http_request.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/service.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorumd::api {

/// Serves profiles of this process under /debug/pprof, as Go's programs do. Belongs to the connection's loop.
class pprof_endpoint {
 public:
  struct request {
    std::int32_t id;
    routed_request asked;
    bool foreign_origin; ///< from a web page that may not call this node
  };

  /// `source` is null if this client may take no profile.
  pprof_endpoint(service& s, http_responder& client, profiler* source)
      : service_(s)
      , client_(client)
      , profiler_(source) {}

  [[nodiscard]] static bool has_path(std::string_view path);

  void serve(const request& r);
  /// Ends the request's profile early, if it has one.
  void cancel(std::int32_t id);

 private:
  void serve_if_auth_is_off(const request& r);
  void serve_permitted(const request& r);
  void begin_profile(std::int32_t id, const client::profile_request& profile);

  service& service_;
  http_responder& client_;
  profiler* const profiler_;
  std::optional<std::int32_t> profiling_; ///< the request whose profile is being taken
};

} // namespace quorumd::api
