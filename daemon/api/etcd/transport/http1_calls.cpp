#include "daemon/api/etcd/transport/http1_calls.hpp"

#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>
#include <format>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

constexpr std::string_view json_type = "application/json";

/// A browser can set no header of a WebSocket but its subprotocols. So it asks for `Bearer, TOKEN`, as etcd expects.
std::optional<std::string_view> subprotocol_token(const http1::server& http) {
  constexpr std::string_view bearer = "Bearer,";
  std::string_view asked = http.field("Sec-WebSocket-Protocol").value_or("");
  if (!asked.starts_with(bearer)) return std::nullopt;
  asked.remove_prefix(std::min(asked.find_first_not_of(' ', bearer.size()), asked.size()));
  return asked;
}

} // namespace

void http1_calls::begin(bool upgrades) {
  std::optional<std::string_view> authorization = http_.field("Authorization");
  if (upgrades && !authorization) authorization = subprotocol_token(http_);
  flush();
  QUORUMD_INVARIANT(!call_, "an HTTP/1.1 connection has one call at a time");
  const std::string_view path = uri::target_of(http_.target()).path;
  last_id_ = last_id_ % INT32_MAX + 1;
  call_ = call_state{.id = last_id_, .what = find_json_method(path)};
  call_head& head = calls_.begin_json(*this, {.id = call_->id, .what = call_->what, .has_no_end = upgrades});
  head.path = path;
  if (const auto timeout = parse_timeout(http_.field("Grpc-Timeout").value_or(""))) head.timeout = *timeout;
  for (const auto& token : {http_.field("Grpc-Metadata-Token"), authorization})
    if (token) head.show_token(service_, *token, true);
  head.needs_leader = http_.field("Grpc-Metadata-Hasleader") == "true";
  if (!is_server_streaming(call_->what) && !upgrades) return;
  exchange_.pending = true;
  http_.lift_body_limit();                                       // the request has any number of objects
  if (upgrades || http_.is_http_1_0()) http_.close_afterwards(); // the answer ends with the connection
}

void http1_calls::begin_websocket() {
  begin(true);
  const std::string accept = websocket::accept_of(http_.field("Sec-WebSocket-Key").value_or(""));
  std::vector<http1::header> headers{
      {"Upgrade", "websocket"}, {"Connection", "Upgrade"}, {"Sec-WebSocket-Accept", accept}};
  if (subprotocol_token(http_)) headers.push_back({"Sec-WebSocket-Protocol", "Bearer"});
  http_.inform(101, headers);
  websocket_ =
      std::make_unique<websocket>(json_call::text_bytes_max(service_.options()), [this](std::string_view text) {
        if (takes_more()) take_text(text, false);
      });
  flush_frames();
}

void http1_calls::take_body() {
  std::string& body = http_.body();
  take_text(body, http_.is_complete());
  body.clear();
}

bool http1_calls::take_frames() {
  const bool open = websocket_->receive(http_.input().bytes());
  http_.input().clear();
  flush_frames();
  if (open && call_) return true;
  if (call_) { // the client closed the WebSocket
    ended_ = std::exchange(call_, std::nullopt)->id;
    exchange_.finish();
  }
  flush();
  return false;
}

void http1_calls::take_text(std::string_view text, bool last) {
  exchange_.restart_timeout();
  calls_.receive(call_->id, std::as_bytes(std::span(text)), last);
  calls_.end_of_read();
  flush();
}

void http1_calls::reject(std::string_view why) {
  calls_.reject(call_->id, {grpc_code::invalid_argument, std::string(why)});
}

bool http1_calls::awaits_text() {
  return call_ && ((!is_client_streaming(call_->what) && !websocket_) || calls_.is_within_object(call_->id));
}

void http1_calls::flush() {
  if (const auto id = std::exchange(ended_, std::nullopt)) calls_.closed(*id);
}

void http1_calls::request_complete(const json_call&) {
  call_->request_complete = true;
  exchange_.pending = true;
}

void http1_calls::send_text(const json_call& c, std::string_view text, bool is_piece) {
  if (!is_open(c.id())) return;
  call_->unsent_text_bytes += text.size();
  if (is_piece) call_->in_pieces = true;
  if (is_piece || c.streams() || websocket_) return send_part(text);
  call_->head_written = true;
  exchange_.respond({200, json_type, text});
}

/// Sends a part of an answer that has several.
void http1_calls::send_part(std::string_view json) {
  if (websocket_) {
    if (call_->in_pieces)
      websocket_->send_fragment(json, false);
    else
      websocket_->send_text(json.ends_with('\n') ? json.substr(0, json.size() - 1) : json);
    websocket_->move_output_to(exchange_.output);
  } else {
    if (!std::exchange(call_->head_written, true))
      http_.begin_response(json_type, headers_of({}, exchange_.cors_origin));
    http_.add(json);
  }
  exchange_.connection.flush();
}

void http1_calls::flush_frames() {
  websocket_->move_output_to(exchange_.output);
  exchange_.connection.flush();
}

void http1_calls::end_text(const json_call& c, const std::optional<json_failure>& error) {
  if (!is_open(c.id())) return;
  if (websocket_) {
    if (std::exchange(call_->in_pieces, false)) websocket_->send_fragment({}, true);
    if (error) send_part(error->body);
    websocket_->close();
    flush_frames();
  } else if (!call_->head_written) {
    if (!call_->request_complete) http_.close_afterwards();
    exchange_.respond({error ? error->status : 200, json_type, error ? std::string_view(error->body) : ""});
  } else if (c.streams() || call_->in_pieces) {
    if (error) send_part(error->last_line);
    http_.end_response();
    exchange_.connection.flush();
  }
  finish();
}

/// The answer's status was sent already. The client notices the missing rest when the connection ends.
void http1_calls::abort_text(const json_call& c, std::string_view why) {
  if (!is_open(c.id())) return;
  service_.watcher().bad_client(service_.client(), std::format("its answer ended early: {}", why));
  finish();
  exchange_.connection.abort();
}

void http1_calls::finish() {
  const bool lasted = lasts();
  // The rest of this request must not be read as the next one.
  if (!call_->request_complete || (lasted && !http_.input().empty())) http_.close_afterwards();
  ended_ = std::exchange(call_, std::nullopt)->id;
  exchange_.finish();
  if (lasted && !http_.keeps_alive()) exchange_.connection.end_input();
}

/// The call's text is at the end of the output, and its framing counts as text while it is unsent. The report may have
/// no bytes: the client may need long for one message, and still reads.
void http1_calls::sent() {
  if (!call_) return;
  const std::size_t before = call_->unsent_text_bytes;
  call_->unsent_text_bytes = std::min(before, exchange_.output.size());
  calls_.sent(call_->id, before - call_->unsent_text_bytes);
}

} // namespace quorumd::api::etcd
