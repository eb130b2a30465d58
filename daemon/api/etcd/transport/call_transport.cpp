#include "daemon/api/etcd/transport/call_transport.hpp"

#include "wire/http1/target.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::api {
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

void call_transport::begin(bool upgrades) {
  std::optional<std::string_view> authorization = http_.field("Authorization");
  if (upgrades && !authorization) authorization = subprotocol_token(http_);
  const etcd_gateway::request_head head{.path = http1::target_of(http_.target()).path,
                                        .timeout = http_.field("Grpc-Timeout").value_or(""),
                                        .metadata_token = http_.field("Grpc-Metadata-Token"),
                                        .authorization = authorization,
                                        .needs_leader = http_.field("Grpc-Metadata-Hasleader") == "true",
                                        .has_no_end = upgrades};
  call_ = call_state{.traits = gateway_.begin(head, *this)};
  if (!call_->traits.streams && !upgrades) return;
  exchange_.pending = true;
  http_.lift_body_limit();                                       // the request has any number of objects
  if (upgrades || http_.is_http_1_0()) http_.close_afterwards(); // the answer ends with the connection
}

void call_transport::begin_websocket() {
  begin(true);
  const std::string accept = websocket::accept_of(http_.field("Sec-WebSocket-Key").value_or(""));
  std::vector<http1::header> headers{
      {"Upgrade", "websocket"}, {"Connection", "Upgrade"}, {"Sec-WebSocket-Accept", accept}};
  if (subprotocol_token(http_)) headers.push_back({"Sec-WebSocket-Protocol", "Bearer"});
  http_.inform(101, headers);
  websocket_ = std::make_unique<websocket>(gateway_.text_bytes_max(), [this](std::string_view text) {
    if (takes_more()) take_text(text, false);
  });
  flush_frames();
}

void call_transport::take_body() {
  std::string& body = http_.body();
  take_text(body, http_.is_complete());
  body.clear();
}

bool call_transport::take_frames() {
  const bool open = websocket_->receive(http_.input().bytes());
  http_.input().clear();
  flush_frames();
  if (open && call_) return true;
  if (call_) { // the client closed the WebSocket
    call_.reset();
    exchange_.finish();
  }
  gateway_.cancel();
  return false;
}

void call_transport::take_text(std::string_view text, bool last) {
  exchange_.restart_timeout();
  gateway_.take_text(text, last);
}

void call_transport::request_complete() {
  call_->request_complete = true;
  exchange_.pending = true;
}

void call_transport::send_message(std::string_view json, std::size_t message_bytes) {
  if (call_->traits.streams || websocket_) return send_part(json, message_bytes);
  call_->head_written = true;
  exchange_.respond({200, json_type, json});
}

void call_transport::send_piece(std::string_view json, std::size_t message_bytes) {
  call_->in_pieces = true;
  send_part(json, message_bytes);
}

/// Sends a part of an answer that has several.
void call_transport::send_part(std::string_view json, std::size_t message_bytes) {
  wire::byte_buffer& out = exchange_.output;
  if (websocket_) {
    if (call_->in_pieces)
      websocket_->send_fragment(json, false);
    else
      websocket_->send_text(json.ends_with('\n') ? json.substr(0, json.size() - 1) : json);
    websocket_->move_output_to(out);
  } else {
    if (!std::exchange(call_->head_written, true))
      http_.begin_response(json_type, headers_of({}, exchange_.cors_origin));
    http_.add(json);
  }
  unsent_.push_back({.end = sent_bytes_ + out.size(), .message_bytes = message_bytes, .call_id = call_->traits.id});
  exchange_.connection.flush();
}

void call_transport::flush_frames() {
  websocket_->move_output_to(exchange_.output);
  exchange_.connection.flush();
}

void call_transport::end(const std::optional<etcd_gateway::failure>& error) {
  if (websocket_) {
    if (std::exchange(call_->in_pieces, false)) websocket_->send_fragment({}, true);
    if (error) send_part(error->body, 0);
    websocket_->close();
    flush_frames();
  } else if (!call_->head_written) {
    if (!call_->request_complete) http_.close_afterwards();
    exchange_.respond({error ? error->status : 200, json_type, error ? std::string_view(error->body) : ""});
  } else if (call_->traits.streams || call_->in_pieces) {
    if (error) send_part(error->last_line, 0);
    http_.end_response();
    exchange_.connection.flush();
  }
  finish();
}

/// The answer's status was sent already. The client notices the missing rest when the connection ends.
void call_transport::cut_off() {
  finish();
  exchange_.connection.abort();
}

void call_transport::finish() {
  const bool lasted = lasts();
  // The rest of this request must not be read as the next one.
  if (!call_->request_complete || (lasted && !http_.input().empty())) http_.close_afterwards();
  call_.reset();
  exchange_.finish();
  if (lasted && !http_.keeps_alive()) exchange_.connection.end_input();
}

void call_transport::sent(std::size_t bytes) {
  sent_bytes_ += bytes;
  for (; !unsent_.empty() && unsent_.front().end <= sent_bytes_; unsent_.pop_front())
    gateway_.sent(unsent_.front().call_id, unsent_.front().message_bytes);
  // The client may need long for one part. While the socket takes bytes of it, the client reads.
  if (!unsent_.empty()) gateway_.sent(unsent_.front().call_id, 0);
}

void call_transport::drop_output() {
  unsent_.clear();
  sent_bytes_ += exchange_.output.size();
}

} // namespace quorumd::api
