#pragma once

#include "daemon/api/etcd_gateway.hpp"
#include "daemon/api/http/http_exchange.hpp"
#include "daemon/api/reporter.hpp"
#include "daemon/api/service.hpp"

namespace quorumd::api {

/// Serves /metrics. Belongs to the connection's loop.
class metrics_endpoint {
 public:
  /// `source` is null if there are no metrics.
  metrics_endpoint(service& s, http_exchange& exchange, const etcd_gateway& gateway, reporter* source)
      : service_(s)
      , exchange_(exchange)
      , gateway_(gateway)
      , reporter_(source) {}

  void serve();

 private:
  void respond(const client::metrics_reply& m);

  service& service_;
  http_exchange& exchange_;
  const etcd_gateway& gateway_;
  reporter* const reporter_;
};

} // namespace quorumd::api
