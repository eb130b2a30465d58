#pragma once

#include "daemon/api/http/health_endpoint.hpp"
#include "daemon/api/http/http_request.hpp"
#include "daemon/api/http/metrics_endpoint.hpp"
#include "daemon/api/http/pprof_endpoint.hpp"
#include "daemon/api/session/service.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Decides by host, origin, method and path which endpoint serves a request, and refuses all other requests.
/// Belongs to the connection's loop, except encode().
class http_router {
 public:
  /// Sources of data about the whole process.
  struct helpers {
    const etcd_paths& paths;
    reporter* reports = nullptr;  ///< null: there are no metrics
    profiler* profiles = nullptr; ///< null: this client may take no profile
  };

  struct verdict {
    bool may_call = false;    ///< the path names a call in JSON, and the request may begin it
    bool shares_body = false; ///< the request's origin may read the response (CORS)
  };

  http_router(service& s, http_responder& client, const helpers& h)
      : options_(s.options())
      , client_(client)
      , paths_(h.paths)
      , health_(s, client)
      , metrics_(s, client, h.paths, h.reports)
      , pprof_(s, client, h.profiles) {}

  [[nodiscard]] verdict judge(const routed_request& r) const;
  /// Serves or refuses a complete request that began no call. The caller must submit the service's requests afterwards.
  void serve(std::int32_t id, const routed_request& r);
  /// Ends a request that lasts early. Other requests end soon anyway.
  void cancel(std::int32_t id) { pprof_.cancel(id); }
  /// The service has refused the request with that number.
  void refuse(std::uint64_t number, std::string_view why);
  /// On the group's loop: the reply to a read. `error` is empty if the read succeeded.
  [[nodiscard]] std::string encode(const node::reply_to& to, std::string_view error) const {
    return health_.encode(to, error);
  }
  /// Takes the result of encode().
  void take_reply(std::int32_t id, std::string_view reply) { health_.take_reply(id, reply); }

 private:
  [[nodiscard]] const web_rules& rules() const;
  [[nodiscard]] bool is_misdirected(const routed_request& r) const;

  const session_options& options_;
  http_responder& client_;
  const etcd_paths& paths_;
  health_endpoint health_;
  metrics_endpoint metrics_;
  pprof_endpoint pprof_;
};

} // namespace quorumd::api
