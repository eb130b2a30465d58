#include "daemon/api/http/metrics_endpoint.hpp"

#include "daemon/api/http/etcd_metrics.hpp"
#include "daemon/api/http/prometheus.hpp"

#include <string>
#include <string_view>

namespace quorumd::api {

void metrics_endpoint::serve(std::int32_t id, form f) {
  if (reporter_ == nullptr || service_.options().only_health)
    return client_.respond(id, {503, "text/plain", "this node cannot serve metrics on this connection\n"});
  const auto ticket = service_.admission().admit_local(plain_number(id));
  if (!ticket) return;
  const auto done = [this, id, f, ticket](const client::metrics_reply& m) {
    ticket->release();
    respond(id, f, m);
  };
  if (reporter_->report(service_.loop(), service_.options().admin || service_.options().only_metrics, done)) return;
  client_.respond(id, {503, "text/plain", "too many requests for metrics are in flight; try again\n"});
}

void metrics_endpoint::respond(std::int32_t id, form f, const client::metrics_reply& m) {
  if (!client_.is_awaited(id)) return client_.respond(id, {});
  if (f == form::variables)
    return client_.respond(id, {200, "application/json; charset=utf-8", etcd_variables_text(m)});
  const std::string as_etcd = etcd_metrics_text(m, service_.options().etcd,
                                                [this](std::string_view path) { return paths_.grpc_type_of(path); });
  client_.respond(
      id, {200, "text/plain; version=0.0.4; charset=utf-8", prometheus_text(m) + process_metrics_text(m) + as_etcd});
}

} // namespace quorumd::api
