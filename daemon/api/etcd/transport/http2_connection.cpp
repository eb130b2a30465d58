#include "daemon/api/etcd/transport/http2_connection.hpp"

#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::api::etcd {
namespace {

constexpr std::size_t http2_read_bytes = std::size_t{64} * 1024;
/// Passed to the socket at a time.
constexpr std::size_t send_bytes = std::size_t{128} * 1024;
constexpr std::size_t header_bytes_max = std::size_t{32} * 1024;
/// A call keeps so much of a header that it needs only for an error. HPACK lets one byte repeat a long header.
constexpr std::size_t kept_header_bytes_max = 256;

/// The connections of a thread share it, because each handles its bytes before it waits again.
std::byte* shared_read_buffer() {
  thread_local wire::byte_buffer buffer;
  return buffer.prepare(http2_read_bytes);
}

http2::multiplexer::options http2_options(const session_options& o) {
  const auto one = static_cast<std::uint32_t>(message_bytes_max(o) + prefix_bytes);
  return {.streams_max = o.streams_max,
          .stream_window = one,
          .connection_window =
              std::max(one, static_cast<std::uint32_t>(std::min(o.queue_bytes_max, std::size_t{1} << 30)))};
}

} // namespace

http2_connection::http2_connection(const session_resources& p, std::unique_ptr<coro::stream> s,
                                   const session_options& o, observer& watcher, const http_router::helpers& helpers,
                                   event_encoder& events, std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)
    , http2_(http2_options(o), *this)
    , plain_(the_service(), http2_, helpers, [this] { receiving_ ? output_changed() : flush(); })
    , calls_(the_service(), *this, plain_.routes(), events) {
  the_service().outbox().backpressure().add_headroom();
  the_service().read_at(since());
  [[maybe_unused]] const bool good = http2_.receive(begun, since()); // a part of the preface
}

coro::task<bool> http2_connection::read_once() {
  std::byte* const buffer = shared_read_buffer();
  auto reading = read_into({buffer, http2_read_bytes});
  const auto n = co_await std::move(reading);
  if (!n) co_return false;
  if (*n == 0) co_return true;
  const bool good = feed({buffer, *n});
  auto turn = end_turn();
  co_await std::move(turn);
  co_return good;
}

bool http2_connection::feed(std::span<const std::byte> bytes) {
  receiving_ = true;
  const bool http2 = http2_.receive(bytes, the_service().read_at());
  receiving_ = false;
  calls_.end_of_read();
  if (http2_.spoken_to()) heard();
  flush();
  if (http2 && !http2_.ended()) return true;
  if (http2_.failed()) { // only the GOAWAY is still sent, so no answer may wait for its turn
    watcher().bad_client(remote(), "it broke the HTTP/2 protocol");
    the_service().outbox().client_gone();
    calls_.drop();
  }
  stopping_ = true;
  return false;
}

void http2_connection::stop_reading() {
  stopping_ = true;
  calls_.stop();
  plain_.stop();
  http2_.go_away();
  flush();
  connection::stop_reading();
}

/// The client can open no more HTTP/2 windows, so the rest of the answers could not be sent.
void http2_connection::reading_ended() {
  if (!stopping_) break_off();
  calls_.close_streams();
  plain_.stop();
}

void http2_connection::flush() {
  if (!broken()) fill_output();
  output_changed();
}

void http2_connection::fill_output() {
  http2_.send(out(), send_bytes);
}

void http2_connection::drop_held_back() {
  calls_.drop();
  http2_.drop();
}

std::optional<connection::overdue> http2_connection::close_reason(coro::time_point now) {
  if (http2_.tick()) flush();
  if (!calls_.check_deadlines(now)) return connection::close_reason(now);
  http2_.trim();
  const coro::duration timeout = the_service().options().handshake_timeout;
  std::vector<std::int32_t> late = calls_.late(now, timeout);
  plain_.add_late(late, now, timeout);
  for (const std::int32_t id : late) http2_.reset(id, http2::error_code::enhance_your_calm);
  if (!late.empty()) flush();
  return connection::close_reason(now);
}

void http2_connection::stream_begun(std::int32_t id) {
  calls_.begin(id, *this);
  asked_.host.clear();
  asked_.origin.clear();
}

bool http2_connection::header(std::int32_t id, std::string_view name, std::string_view value) {
  call_head* const call = calls_.find(id);
  if (call == nullptr) return false;
  call->header_bytes += name.size() + value.size();
  if (call->header_bytes > header_bytes_max) return false;
  note_route(name, value);
  if (name == ":path") {
    call->what = known_to(the_service().options().etcd, find_method(value));
    if (call->what == method::none) call->path = value.substr(0, kept_header_bytes_max);
  } else if (name == ":authority" || name == "host") {
    const auto& hosts = the_service().options().hosts;
    if (hosts && hosts->names_another(value)) call->is_misdirected = true;
  } else if (name == "content-type") {
    call->is_grpc = value.starts_with("application/grpc");
  } else if (name == "user-agent") {
    if (!std::exchange(knows_agent_, true)) the_service().profile().set_agent(value);
  } else if (name == "grpc-timeout") {
    const auto t = parse_timeout(value);
    if (!t) return false;
    call->timeout = *t;
  } else if (name == "grpc-encoding" && value != "identity") {
    call->encoding = value.substr(0, kept_header_bytes_max);
  } else if (name == "token" || name == "authorization" || name == "grpc-metadata-token") {
    if (call->show_token(the_service(), value, name != "authorization")) token_ = value;
  } else if ((name == "hasleader" || name == "grpc-metadata-hasleader") &&
             value == "true") { // JSON clients send the latter
    call->needs_leader = true;
  }
  return true;
}

void http2_connection::note_route(std::string_view name, std::string_view value) {
  if (name == ":path") {
    const uri::request_target target = uri::target_of(value);
    asked_.path = target.path;
    asked_.query = target.query;
  } else if (name == ":method") {
    asked_.method = value;
  } else if ((name == ":authority" || name == "host") && asked_.host.empty()) {
    asked_.host = value;
  } else if (name == "origin" && asked_.origin.empty()) {
    asked_.origin = value;
  }
}

void http2_connection::remember_headers(std::int32_t id) {
  const call_head* const call = calls_.find(id);
  if (call == nullptr) return;
  known_head_ = *call;
  known_token_ = token_;
  if (!call->is_grpc) known_asked_ = asked_;
}

void http2_connection::same_headers(std::int32_t id) {
  call_head* const call = calls_.find(id);
  if (call == nullptr) return;
  *call = known_head_;
  if (!call->is_grpc) asked_ = known_asked_;
  // The same text may prove less by now: a JWT expires, and its key may be removed.
  if (call->by_header != call_head::shown::nothing) call->by = the_service().rights().caller_with(known_token_);
}

/// A stream without gRPC's content type is a call in JSON, or a plain request.
void http2_connection::headers_ended(std::int32_t id) {
  call_head* const head = calls_.find(id);
  if (head == nullptr || head->is_grpc || http2_.is_answered(id)) return;
  const http_router::verdict verdict = plain_.routes().judge(asked_);
  if (verdict.may_call && asked_.method == "POST") {
    calls_.begin_json(*this, {.id = id,
                              .what = find_json_method(asked_.path),
                              .cors_origin = verdict.shares_body ? asked_.origin : std::string()});
    return;
  }
  const bool has_grpc_path = head->what != method::none;
  calls_.closed(id);
  if (!has_grpc_path) return plain_.begin(id, asked_, verdict.shares_body);
  const http_response refusal{415, "text/plain", "the content type of gRPC is application/grpc\n"};
  begin_response(http2_, id, refusal, {});
  if (asked_.method != "HEAD") http2_.add(id, std::as_bytes(std::span(refusal.body)));
  http2_.end(id, {});
}

void http2_connection::data(std::int32_t id, std::span<const std::byte> bytes) {
  if (!calls_.receive(id, bytes, false)) plain_.data(id, bytes.size());
}

void http2_connection::request_ended(std::int32_t id) {
  if (!calls_.receive(id, {}, true)) plain_.whole(id);
}

void http2_connection::body_left(std::int32_t id, std::size_t bytes) {
  calls_.sent(id, bytes);
}

void http2_connection::window_changed(std::int32_t id) {
  calls_.window_changed(id);
  capacity_freed();
}

bool http2_connection::take_back(std::int32_t id) {

  http2_.drop(id);
  return true;
}

void http2_connection::resume_waiting() {
  calls_.resume_waiting();
  plain_.serve_waiting();
  flush();
}

void http2_connection::stream_closed(std::int32_t id) {
  calls_.closed(id);
  plain_.closed(id);
}

void http2_connection::send(std::int32_t id, std::span<const std::byte> message) {
  http2_.begin_answer(id, {{":status", "200"}, {"content-type", "application/grpc"}});
  http2_.add(id, message);
}

void http2_connection::cut_off(std::int32_t id, const grpc_status& s) {

  http2_.drop(id);
  end(id, s);
}

void http2_connection::end(std::int32_t id, const grpc_status& s) {

  if (s.code == grpc_code::ok && s.text.empty() && http2_.is_answered(id))
    return http2_.end(id, {{"grpc-status", "0"}, {"grpc-message", ""}});
  const std::string code = std::to_string(std::to_underlying(s.code));
  const std::string text = percent_encoded(s.text);
  if (http2_.is_answered(id)) return http2_.end(id, {{"grpc-status", code}, {"grpc-message", text}});
  http2_.answer(
      id, {{":status", "200"}, {"content-type", "application/grpc"}, {"grpc-status", code}, {"grpc-message", text}});
}

/// Only the first text of an answer sets its status.
void http2_connection::add_text(const json_call& c, unsigned status, std::string_view text) {
  begin_response(http2_, c.id(), {.status = status, .type = "application/json"}, c.cors_origin());
  if (!text.empty()) http2_.add(c.id(), std::as_bytes(std::span(text)));
}

void http2_connection::send_text(const json_call& c, std::string_view text, bool) {
  add_text(c, 200, text);
}

void http2_connection::end_text(const json_call& c, const std::optional<json_failure>& error) {
  if (!error)
    add_text(c, 200, {});
  else if (c.streams() || !http2_.is_answered(c.id()))
    add_text(c, error->status, error->body);
  http2_.end(c.id(), {});
}

void http2_connection::abort_text(const json_call& c, std::string_view) {
  http2_.reset(c.id(), http2::error_code::internal_error);
}

} // namespace quorumd::api::etcd
