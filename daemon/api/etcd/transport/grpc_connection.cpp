#include "daemon/api/etcd/transport/grpc_connection.hpp"

#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::api::etcd {
namespace {

constexpr std::size_t read_room = std::size_t{64} * 1024;
/// Passed to the socket at a time.
constexpr std::size_t send_room = std::size_t{128} * 1024;
constexpr std::size_t header_bytes_max = std::size_t{32} * 1024;
/// A call keeps so much of a header that it needs only for an error. HPACK lets one byte repeat a long header.
constexpr std::size_t kept_header_bytes_max = 256;

/// The connections of a thread share it, because each handles its bytes before it waits again.
std::byte* shared_read_buffer() {
  thread_local wire::byte_buffer buffer;
  return buffer.prepare(read_room);
}

http2::multiplexer::options http2_options(const session_options& o) {
  const auto one = static_cast<std::uint32_t>(message_bytes_max(o) + prefix_bytes);
  return {.streams_max = o.streams_max,
          .stream_window = one,
          .connection_window =
              std::max(one, static_cast<std::uint32_t>(std::min(o.queue_bytes_max, std::size_t{1} << 30)))};
}

} // namespace

grpc_connection::grpc_connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                                 observer& watcher, const http_routes::factory& make_routes, event_encoder& events,
                                 std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)
    , http2_(http2_options(o), *this)
    , plain_(the_service(), http2_, make_routes, [this] { receiving_ ? recount() : pump(); })
    , calls_(the_service(), *this, plain_.routes(), events) {
  the_service().outbox().account().add_headroom();
  the_service().read_at(since());
  [[maybe_unused]] const bool good = http2_.receive(begun, since()); // a part of the preface
}

grpc_connection::~grpc_connection() {
  for (auto& [id, r] : json_) hold_text(r, 0);
}

coro::task<bool> grpc_connection::read_once() {
  std::byte* const room = shared_read_buffer();
  auto reading = read_into({room, read_room});
  const auto n = co_await std::move(reading);
  if (!n) co_return false;
  if (*n == 0) co_return true;
  const bool good = feed({room, *n});
  auto turn = end_turn();
  co_await std::move(turn);
  co_return good;
}

bool grpc_connection::feed(std::span<const std::byte> bytes) {
  receiving_ = true;
  const bool http2 = http2_.receive(bytes, the_service().read_at());
  receiving_ = false;
  calls_.end_of_read();
  if (http2_.spoken_to()) heard();
  pump();
  if (http2 && !http2_.ended()) return true;
  if (http2_.failed()) watcher().bad_client(remote(), "it broke the HTTP/2 protocol");
  stopping_ = true;
  return false;
}

void grpc_connection::stop_reading() {
  stopping_ = true;
  calls_.stop();
  plain_.stop();
  http2_.go_away();
  pump();
  connection::stop_reading();
}

/// The client can open no more HTTP/2 windows, so the rest of the answers could not be sent.
void grpc_connection::reading_ended() {
  if (!stopping_) break_off();
  calls_.close_streams();
  plain_.stop();
}

void grpc_connection::pump() {
  if (broken()) return drop_replies();
  http2_.send(out(), send_room);
  recount();
  if (!out().empty()) wake_writer();
}

void grpc_connection::make_more() {
  http2_.send(out(), send_room);
  recount();
}

void grpc_connection::recount() {
  answers_hold(http2_.unsent() + out().size());
}

void grpc_connection::sent(std::size_t bytes) {
  answers_left(bytes);
}

void grpc_connection::drop_replies() {
  calls_.drop();
  http2_.drop();
  out().clear();
  recount();
}

std::string grpc_connection::complaint(coro::time_point now) {
  if (!calls_.look(now)) return connection::complaint(now);
  http2_.trim();
  const coro::duration patience = the_service().options().handshake_timeout;
  std::vector<std::int32_t> late = calls_.late(now, patience);
  for (const auto& [id, r] : json_)
    if (r.text_bytes != 0 && now - r.since >= patience) late.push_back(id);
  plain_.add_late(late, now, patience);
  for (const std::int32_t id : late) http2_.reset(id, http2::error_code::enhance_your_calm);
  if (!late.empty()) pump();
  return connection::complaint(now);
}

void grpc_connection::stream_begun(std::int32_t id) {
  calls_.begin(id);
  asked_.host.clear();
  asked_.origin.clear();
}

bool grpc_connection::header(std::int32_t id, std::string_view name, std::string_view value) {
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

void grpc_connection::note_route(std::string_view name, std::string_view value) {
  if (name == ":path") {
    const std::size_t end = std::min(value.find('?'), value.size());
    asked_.path = value.substr(0, end);
    asked_.query = value.substr(std::min(end + 1, value.size()));
  } else if (name == ":method") {
    asked_.method = value;
  } else if ((name == ":authority" || name == "host") && asked_.host.empty()) {
    asked_.host = value;
  } else if (name == "origin" && asked_.origin.empty()) {
    asked_.origin = value;
  }
}

void grpc_connection::remember_headers(std::int32_t id) {
  const call_head* const call = calls_.find(id);
  if (call == nullptr) return;
  known_head_ = *call;
  known_token_ = token_;
  if (!call->is_grpc) known_asked_ = asked_;
}

void grpc_connection::same_headers(std::int32_t id) {
  call_head* const call = calls_.find(id);
  if (call == nullptr) return;
  *call = known_head_;
  if (!call->is_grpc) asked_ = known_asked_;
  // The same text may prove less by now: a JWT expires, and its key may be removed.
  if (call->by_header != call_head::shown::nothing) call->by = the_service().rights().caller_with(known_token_);
}

/// A stream without gRPC's content type is a call in JSON, or a plain request.
void grpc_connection::headers_ended(std::int32_t id) {
  call_head* const head = calls_.find(id);
  if (head == nullptr || head->is_grpc || http2_.is_answered(id)) return;
  const http_routes::verdict verdict = plain_.routes().judge(asked_);
  if (verdict.may_call && asked_.method == "POST") {
    head->what = find_json_method(asked_.path);
    json_.emplace(id, json_stream{.json = json_call(head->what),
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

grpc_connection::json_stream* grpc_connection::find_json(std::int32_t id) {
  if (json_.empty()) return nullptr;
  const auto found = json_.find(id);
  return found != json_.end() ? &found->second : nullptr;
}

void grpc_connection::data(std::int32_t id, std::span<const std::byte> bytes) {
  if (calls_.find(id) == nullptr) return plain_.data(id, bytes.size());
  if (json_stream* const r = find_json(id)) return take_json(id, *r, bytes, false);
  calls_.data(id, bytes);
}

void grpc_connection::request_ended(std::int32_t id) {
  if (calls_.find(id) == nullptr) return plain_.whole(id);
  if (json_stream* const r = find_json(id)) return take_json(id, *r, {}, true);
  calls_.whole(id);
}

void grpc_connection::take_json(std::int32_t id, json_stream& r, std::span<const std::byte> bytes, bool whole) {
  r.since = the_service().read_at();
  const std::size_t most = 2 * message_bytes_max(the_service().options());
  if (const call_head* const head = calls_.find(id)) the_service().rights().meet(head->by);
  const bool too_large = r.json.bytes() + bytes.size() > most;
  const bool fits = !too_large && the_service().budget().has_room_for(bytes.size(), r.json.bytes());
  std::string messages;
  const bool good = fits && r.json.take(bytes, messages) && (!whole || r.json.finish(messages));
  hold_text(r, good ? r.json.bytes() : 0);
  if (!good) {
    calls_.closed(id);
    return end(id, fits        ? grpc_status{grpc_code::invalid_argument, r.json.wrong()}
                   : too_large ? request_too_large()
                               : no_room_for_request());
  }
  if (!messages.empty()) calls_.data(id, std::as_bytes(std::span(messages)));
  if (whole) calls_.whole(id);
}

void grpc_connection::hold_text(json_stream& r, std::size_t bytes) {
  the_service().memory().requests.take(bytes);
  the_service().memory().requests.give(r.text_bytes);
  r.text_bytes = bytes;
}

void grpc_connection::body_left(std::int32_t id, std::size_t bytes) {
  json_stream* const r = find_json(id);
  calls_.left(id, r != nullptr ? r->parts.left(bytes) : bytes);
}

void grpc_connection::window_changed(std::int32_t id) {
  calls_.window_changed(id);
  room_came();
}

/// The translation into JSON cannot go back.
bool grpc_connection::take_back(std::int32_t id) {
  if (find_json(id) != nullptr) return false;
  http2_.drop(id);
  return true;
}

void grpc_connection::take_left() {
  calls_.take_left();
  plain_.serve_waiting();
  pump();
}

void grpc_connection::stream_closed(std::int32_t id) {
  if (json_stream* const r = find_json(id)) {
    hold_text(*r, 0);
    json_.erase(id);
  }
  calls_.closed(id);
  plain_.closed(id);
}

answered grpc_connection::take_replies() {
  const answered came = calls_.take_replies();
  answers_came(came.bytes);
  pump();
  return came;
}

void grpc_connection::answer(std::int32_t id, std::span<const std::byte> message) {
  json_stream* const r = find_json(id);
  if (r == nullptr) {
    http2_.begin_answer(id, {{":status", "200"}, {"content-type", "application/grpc"}});
    return http2_.add(id, message);
  }
  const std::string text = r->json.answer(message);
  r->parts.add(text.size(), message.size());
  send_json(id, *r, 200, text);
}

void grpc_connection::add(std::int32_t id, std::span<const std::byte> piece) {
  json_stream* const r = find_json(id);
  if (r == nullptr) return answer(id, piece);
  std::string text;
  if (!r->json.add(piece, text)) return http2_.reset(id, http2::error_code::internal_error);
  r->parts.add(text.size(), piece.size());
  send_json(id, *r, 200, text);
}

/// In JSON, no status can follow the beginning of an object.
void grpc_connection::cut_off(std::int32_t id, const grpc_status& s) {
  if (find_json(id) != nullptr) return http2_.reset(id, http2::error_code::internal_error);
  http2_.drop(id);
  end(id, s);
}

void grpc_connection::end(std::int32_t id, const grpc_status& s) {
  if (const json_stream* const r = find_json(id)) return end_json(id, *r, s);
  const std::string code = std::to_string(static_cast<std::uint32_t>(s.code));
  const std::string text = percent_encoded(s.text);
  if (http2_.is_answered(id)) return http2_.end(id, {{"grpc-status", code}, {"grpc-message", text}});
  http2_.answer(
      id, {{":status", "200"}, {"content-type", "application/grpc"}, {"grpc-status", code}, {"grpc-message", text}});
}

/// Only the first text of an answer sets its status.
void grpc_connection::send_json(std::int32_t id, const json_stream& r, unsigned status, std::string_view text) {
  begin_response(http2_, id, {.status = status, .type = "application/json"}, r.cors_origin);
  if (!text.empty()) http2_.add(id, std::as_bytes(std::span(text)));
}

void grpc_connection::end_json(std::int32_t id, const json_stream& r, const grpc_status& s) {
  if (s.code == grpc_code::ok)
    send_json(id, r, 200, {});
  else if (r.json.answers_go_on())
    send_json(id, r, http_status_of(s.code), json_call::last_line(s));
  else if (!http2_.is_answered(id))
    send_json(id, r, http_status_of(s.code), json_error(s));
  http2_.end(id, {});
}

void grpc_connection::said() {
  pump();
}

} // namespace quorumd::api::etcd
