#include "daemon/api/http/metrics_endpoint.hpp"

#include "daemon/api/http/etcd_metrics.hpp"
#include "daemon/api/http/prometheus.hpp"

#include <string>
#include <string_view>

namespace quorumd::api {

void metrics_endpoint::serve() {
  if (reporter_ == nullptr || service_.options().only_health)
    return exchange_.respond(503, "text/plain", "this node cannot serve metrics on this connection\n");
  if (!exchange_.take_place()) return;
  const bool begun = reporter_->report(service_.loop(), [this](const client::metrics_reply& m) {
    exchange_.leave_place();
    if (!exchange_.connection().is_aborted()) respond(m);
  });
  if (begun) return;
  exchange_.leave_place();
  exchange_.respond(503, "text/plain", "too many requests for metrics are under way; try again\n");
}

void metrics_endpoint::respond(const client::metrics_reply& m) {
  const std::string as_etcd = etcd_metrics_text(m, service_.options().etcd.version,
                                                [this](std::string_view path) { return gateway_.grpc_type_of(path); });
  exchange_.respond(200, "text/plain; version=0.0.4; charset=utf-8",
                    prometheus_text(m) + process_metrics_text(m) + as_etcd);
}

} // namespace quorumd::api
