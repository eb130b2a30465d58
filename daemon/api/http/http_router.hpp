#pragma once

#include "daemon/api/http/health_endpoint.hpp"
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/http/metrics_endpoint.hpp"
#include "daemon/api/http/pprof_endpoint.hpp"
#include "daemon/api/session/service.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Decides by host, origin, method and path which endpoint serves a request, and refuses all other requests.
class http_router final : public http_routes {
 public:
  /// Sources of data about the whole process.
  struct helpers {
    reporter* reports = nullptr;  ///< null: there are no metrics
    profiler* profiles = nullptr; ///< null: this client may take no profile
  };

  http_router(service& s, responder& client, const etcd_paths& paths, const helpers& h)
      : options_(s.options())
      , client_(client)
      , paths_(paths)
      , health_(s, client)
      , metrics_(s, client, paths, h.reports)
      , pprof_(s, client, h.profiles) {}

  [[nodiscard]] verdict judge(const routed_request& r) const override;
  void serve(std::int32_t id, const routed_request& r) override;
  void cancel(std::int32_t id) override { pprof_.cancel(id); }
  void refuse(std::uint64_t number, std::string_view why) override;
  [[nodiscard]] std::string encode(const node::reply_to& to, std::string_view error) const override {
    return health_.encode(to, error);
  }
  void take_reply(std::int32_t id, std::string_view reply) override { health_.take_reply(id, reply); }

 private:
  [[nodiscard]] const web_rules& rules() const;
  [[nodiscard]] bool is_misdirected(const routed_request& r) const;

  const session_options& options_;
  responder& client_;
  const etcd_paths& paths_;
  health_endpoint health_;
  metrics_endpoint metrics_;
  pprof_endpoint pprof_;
};

} // namespace quorumd::api
