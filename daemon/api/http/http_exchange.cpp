#include "daemon/api/http/http_exchange.hpp"

#include "daemon/api/etcd_gateway.hpp"
#include "daemon/api/http/http_text.hpp"

namespace quorumd::api {

void http_exchange::finish() {
  pending_ = false;
  may_read_.set();
}

bool http_exchange::take_place() {
  if (!service_.take_place(etcd_gateway::plain_id)) return false;
  defer();
  return true;
}

void http_exchange::leave_place() {
  service_.leave_place();
  finish();
}

void http_exchange::respond(unsigned status, std::string_view type, std::string_view body, std::string_view more) {
  const std::string lines = cors_lines_ + std::string(more);
  write_head(output_, {.status = status, .type = type, .length = body.size(), .keep = keep_alive_, .more = lines});
  if (!head_only_) write_text(output_, body);
  transport_.flush();
}

void http_exchange::begin_response(std::string_view type, bool chunked) {
  write_head(output_, {.type = type, .chunked = chunked, .keep = keep_alive_, .more = cors_lines_});
}

} // namespace quorumd::api
