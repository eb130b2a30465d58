#include "daemon/api/http/http_response.hpp"

namespace quorumd::api {

std::vector<http1::header> headers_of(const http_response& r, std::string_view cors_origin) {
  std::vector<http1::header> all{{"X-Content-Type-Options", "nosniff"}};
  if (r.status == 405) all.push_back({"Allow", r.type == "application/json" ? "POST" : "GET"});
  if (!cors_origin.empty()) {
    all.push_back({"Access-Control-Allow-Origin", cors_origin});
    all.push_back({"Access-Control-Allow-Methods", "POST, GET, OPTIONS"});
    all.push_back({"Access-Control-Allow-Headers", "accept, content-type, authorization"});
    all.push_back({"Vary", "Origin"});
  }
  if (!r.extra.name.empty()) all.push_back(r.extra);
  return all;
}

} // namespace quorumd::api
