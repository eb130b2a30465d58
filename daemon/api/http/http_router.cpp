#include "daemon/api/http/http_router.hpp"

#include "daemon/api/http/http_text.hpp"
#include "daemon/api/web_rules.hpp"

#include <boost/beast/http/verb.hpp>
#include <boost/beast/websocket/rfc6455.hpp>

#include <string>
#include <string_view>

namespace quorumd::api {
namespace {

using boost::beast::http::verb;

/// As etcd answers.
std::string version_text(const emulated_etcd& as) {
  return std::string(R"({"etcdserver":")") + as.version + R"(","etcdcluster":")" + as.cluster_version() + "\"}";
}

std::string cors_lines_for(std::string_view origin) {
  return "Access-Control-Allow-Origin: " + std::string(origin) +
         "\r\nAccess-Control-Allow-Methods: POST, GET, OPTIONS\r\n"
         "Access-Control-Allow-Headers: accept, content-type, authorization\r\nVary: Origin\r\n";
}

} // namespace

void http_router::take_head(const http_request& request) {
  exchange_.set_head_only(request.method() == verb::head);
  apply_web_rules(request);
  if (gateway_.has_call(target_of(request).path) && !options_.only_watched && !unlisted_host_ && !foreign_origin_) {
    if (boost::beast::websocket::is_upgrade(request)) return endpoints_.calls.begin_websocket();
    if (request.method() == verb::post) endpoints_.calls.begin_post();
  }
  if (request.version() < 11 || header_of(request, "Expect") != "100-continue") return;
  write_text(exchange_.output(), "HTTP/1.1 100 Continue\r\n\r\n");
  exchange_.connection().flush();
}

/// Checks the request's host, and the rights of the web page that sent it.
void http_router::apply_web_rules(const http_request& request) {
  static const web_rules none;
  const web_rules& rules = options_.web ? *options_.web : none;
  std::string_view host = target_of(request).host; // it overrides the header (RFC 9112, 3.2.2)
  if (host.empty()) host = header_of(request, "Host").value_or("");
  const std::string_view origin = header_of(request, "Origin").value_or("");
  unlisted_host_ = !rules.is_called(host);
  foreign_origin_ = !rules.may_call(origin, host);
  listed_origin_ = rules.reads(origin);
  exchange_.set_cors_lines(listed_origin_ && !unlisted_host_ ? cors_lines_for(origin) : std::string());
}

void http_router::take_request(const http_request& request) {
  const auto [host, path, query] = target_of(request);
  const bool is_read = request.method() == verb::get || request.method() == verb::head;
  if (unlisted_host_) return exchange_.respond(421, "text/plain", "the request's host is not in http.host_whitelist\n");
  if (listed_origin_ && request.method() == verb::options) return exchange_.respond(200, "text/plain", {});
  if (const auto refusal = gateway_.refusal_of(path)) {
    if (foreign_origin_)
      return exchange_.respond(403, "text/plain",
                               "http.cors_origins does not allow pages of this origin to call this node\n");
    if (!options_.only_watched) return exchange_.respond(refusal->status, "application/json", refusal->body);
  }
  if (pprof_endpoint::has_path(path))
    return endpoints_.pprof.serve({.path = std::string(path),
                                   .query = std::string(query),
                                   .is_read = is_read,
                                   .foreign_origin = foreign_origin_});
  if (!health_endpoint::has_path(path) && path != "/version" && path != "/metrics")
    return exchange_.respond(404, "text/plain",
                             std::string("unknown path; this port serves ") + (options_.only_watched ? "" : "/v3, ") +
                                 "/health, /livez, /readyz, /version, /metrics and /debug/pprof\n");
  if (!is_read) return exchange_.respond(405, "text/plain", "this path accepts only GET\n");
  if (path == "/version") return exchange_.respond(200, "application/json", version_text(options_.etcd));
  if (path == "/metrics") return endpoints_.metrics.serve();
  endpoints_.health.serve(path, query);
}

} // namespace quorumd::api
