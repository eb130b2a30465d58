#pragma once

#include "daemon/api/etcd_gateway.hpp"
#include "daemon/api/http/call_transport.hpp"
#include "daemon/api/http/health_endpoint.hpp"
#include "daemon/api/http/http_exchange.hpp"
#include "daemon/api/http/metrics_endpoint.hpp"
#include "daemon/api/http/pprof_endpoint.hpp"
#include "daemon/api/http/request_reader.hpp"
#include "daemon/api/service.hpp"

namespace quorumd::api {

/// Decides by host, origin, method and path which endpoint serves a request, and refuses all other requests. Belongs
/// to the connection's loop.
class http_router {
 public:
  struct endpoints {
    call_transport& calls;
    health_endpoint& health;
    metrics_endpoint& metrics;
    pprof_endpoint& pprof;
  };

  http_router(const session_options& o, http_exchange& exchange, const etcd_gateway& gateway, const endpoints& e)
      : options_(o)
      , exchange_(exchange)
      , gateway_(gateway)
      , endpoints_(e) {}

  /// Takes a request as soon as its head is complete. A call of etcd's API begins here, because its body may never end.
  void take_head(const http_request& request);
  /// Takes the same request when it is complete, unless it began a call.
  void take_request(const http_request& request);

 private:
  void apply_web_rules(const http_request& request);

  const session_options& options_;
  http_exchange& exchange_;
  const etcd_gateway& gateway_;
  const endpoints endpoints_;

  // The current request.
  bool unlisted_host_ = false;  ///< its host is not on the whitelist
  bool foreign_origin_ = false; ///< it comes from a web page that may not call this node
  bool listed_origin_ = false;  ///< it comes from a web page of http.cors_origins
};

} // namespace quorumd::api
