#include "daemon/api/http/http_router.hpp"

#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/http/web_rules.hpp"

#include <format>

namespace quorumd::api {
namespace {

/// As etcd answers.
std::string version_text(const emulated_etcd& as) {
  std::string text =
      std::format("{}{}{}{}\"", R"({"etcdserver":")", as.version, R"(","etcdcluster":")", as.cluster_version());
  if (!as.before_3_6()) text += R"(,"storage":")" + as.cluster_version() + '"';
  return text + '}';
}

} // namespace

const web_rules& http_router::rules() const {
  static const web_rules none;
  return options_.web ? *options_.web : none;
}

bool http_router::is_misdirected(const routed_request& r) const {
  return options_.hosts && options_.hosts->names_another(r.host);
}

http_router::verdict http_router::judge(const routed_request& r) const {
  if (!rules().is_called(r.host) || is_misdirected(r)) return {};
  return {.may_call = !options_.only_metrics && rules().may_call(r.origin, r.host) && paths_.has_call(r.path),
          .shares_body = rules().reads(r.origin)};
}

void http_router::serve(std::int32_t id, const routed_request& r) {
  const auto say = [&](unsigned status, std::string_view text) { client_.respond(id, {status, "text/plain", text}); };
  if (!rules().is_called(r.host)) return say(421, "the request's host is not in http.host_whitelist\n");
  if (is_misdirected(r)) return say(421, std::string(misdirected_request) + "\n");
  if (r.method == "OPTIONS" && rules().reads(r.origin)) return say(200, {});
  const bool foreign_origin = !rules().may_call(r.origin, r.host);
  if (const auto refusal = paths_.refusal_of(r.path)) {
    if (foreign_origin) return say(403, "http.cors_origins does not allow pages of this origin to call this node\n");
    if (!options_.only_metrics) return client_.respond(id, {refusal->status, "application/json", refusal->json});
  }
  if (pprof_endpoint::has_path(r.path)) return pprof_.serve({.id = id, .asked = r, .foreign_origin = foreign_origin});
  if (!health_endpoint::has_path(r.path) && r.path != "/version" && r.path != "/metrics" && r.path != "/debug/vars")
    return say(404, std::format("unknown path; this port serves {}/health, /livez, /readyz, /version, /metrics, "
                                "/debug/vars and /debug/pprof\n",
                                options_.only_metrics ? "" : "/v3, "));
  if (!r.is_read()) return say(405, "this path accepts only GET\n");
  if (r.path == "/version") // the body is etcd's; the header is wire::own_server_header
    return client_.respond(id, {200, "application/json", version_text(options_.etcd), {"Server", "quorumd"}});
  if (r.path == "/metrics") return metrics_.serve(id, metrics_endpoint::form::prometheus);
  if (r.path == "/debug/vars") return metrics_.serve(id, metrics_endpoint::form::variables);
  health_.serve(id, r.path, r.query);
}

void http_router::refuse(std::uint64_t number, std::string_view why) {
  client_.respond(static_cast<std::int32_t>(number), {503, "text/plain", std::string(why) + "\n"});
}

} // namespace quorumd::api
