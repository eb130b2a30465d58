#include "daemon/api/etcd/transport/plain_streams.hpp"

#include <absl/strings/ascii.h>

#include <span>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// The memory for the plain requests of one connection: enough for several hundred.
constexpr std::size_t plain_bytes_max = std::size_t{256} * 1024;

std::size_t held_by(const routed_request& r) {
  constexpr std::size_t entry_bytes = 320;
  return entry_bytes + r.method.size() + r.host.size() + r.path.size() + r.query.size() + r.origin.size();
}

} // namespace

void begin_response(http2::multiplexer& http2, std::int32_t id, const http_response& r, std::string_view cors_origin,
                    std::optional<std::size_t> length) {
  if (http2.is_answered(id)) return;
  const std::string status = std::to_string(r.status);
  const std::string length_text = std::to_string(length.value_or(0));
  std::vector<http2::header_field> fields{{":status", status}, {"content-type", r.type}};
  if (length) fields.push_back({"content-length", length_text});
  const std::vector<http1::header> more = headers_of(r, cors_origin);
  std::vector<std::string> names; // HTTP/2 allows no capitals
  for (const http1::header& h : more) names.push_back(absl::AsciiStrToLower({h.name.data(), h.name.size()}));
  for (std::size_t i = 0; i < more.size(); ++i) fields.push_back({names[i], more[i].value});
  http2.begin_answer(id, fields);
}

plain_streams::plain_streams(service& s, http2::multiplexer& http2, const http_router::helpers& helpers,
                             std::function<void()> flush)
    : service_(s)
    , http2_(http2)
    , flush_(std::move(flush))
    , routes_(s, *this, helpers) {}

void plain_streams::begin(std::int32_t id, const routed_request& asked, bool shares_body) {
  if (held_bytes_ + held_by(asked) > plain_bytes_max) return http2_.reset(id, http2::error_code::refused_stream);
  held_bytes_ += held_by(asked);
  streams_.emplace(id, stream{.asked = asked, .shares_body = shares_body, .since = service_.read_at()});
}

void plain_streams::data(std::int32_t id, std::size_t bytes) {
  const auto found = streams_.find(id);
  if (found == streams_.end() || found->second.whole) return;
  found->second.body_bytes += bytes;
  if (found->second.body_bytes <= plain_body_bytes_max) return;
  found->second.whole = true;
  respond(id, {413, "text/plain", "body limit exceeded\n"});
}

void plain_streams::whole(std::int32_t id) {
  const auto found = streams_.find(id);
  if (found == streams_.end() || std::exchange(found->second.whole, true)) return;
  waiting_.insert(id);
  serve_waiting();
}

void plain_streams::closed(std::int32_t id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  held_bytes_ -= held_by(found->second.asked);
  streams_.erase(found);
  waiting_.erase(id);
  routes_.cancel(id);
}

void plain_streams::serve_waiting() {
  while (!waiting_.empty() && service_.admission().has_bytes() && service_.admission().has_slot()) {
    const std::int32_t id = waiting_.extract(waiting_.begin()).value();
    const routed_request asked = streams_.at(id).asked; // the response may close the stream
    routes_.serve(id, asked);
  }
}

void plain_streams::stop() {
  stopped_ = true;
  for (const std::int32_t id : std::exchange(waiting_, {})) http2_.reset(id, http2::error_code::refused_stream);
  for (const auto& [id, s] : streams_) routes_.cancel(id);
}

void plain_streams::add_late(std::vector<std::int32_t>& to, coro::time_point now, coro::duration timeout) const {
  for (const auto& [id, s] : streams_)
    if (!s.whole && now - s.since >= timeout) to.push_back(id);
}

void plain_streams::respond(std::int32_t id, const http_response& r) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  const stream& s = found->second;
  begin_response(http2_, id, r, s.shares_body ? std::string_view(s.asked.origin) : std::string_view(), r.body.size());
  if (s.asked.method != "HEAD" && !r.body.empty()) http2_.add(id, std::as_bytes(std::span(r.body)));
  http2_.end(id, {});
  flush_();
}

} // namespace quorumd::api::etcd
