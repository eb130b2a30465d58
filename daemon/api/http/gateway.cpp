#include "daemon/api/http/http_connection.hpp"
#include "daemon/api/http/http_text.hpp"

#include <array>
#include <charconv>
#include <utility>

/// etcd's API in JSON.
namespace quorumd::api {
namespace {

constexpr std::string_view json_type = "application/json";

/// The line in front of a chunk.
std::string chunk_size(std::size_t bytes) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), bytes, 16).ptr;
  return std::string(digits.data(), end) + "\r\n";
}

} // namespace

void http_connection::begin_call(etcd::method what) {
  close_ended();
  const auto& request = parser_->get();
  call_.emplace(json_request{.id = ++last_call_, .json = etcd::json_call(what), .chunked = request.version() >= 11});
  etcd::call_head& head = calls_.begin(call_->id);
  head.path = target_of({request.target().data(), request.target().size()}).path;
  head.what = what;
  const auto timeout = request["Grpc-Timeout"];
  if (const auto t = etcd::parse_timeout({timeout.data(), timeout.size()})) head.timeout = *t;
  for (const char* const name : {"Grpc-Metadata-Token", "Authorization"})
    if (const auto header = request.find(name); header != request.end())
      head.show_token(the_service(), {header->value().data(), header->value().size()}, true);
  head.needs_leader = request["Grpc-Metadata-Hasleader"] == "true";
  if (!goes_on()) return;
  under_way_ = true;
  heard();
  parser_->body_limit(boost::none);   // the request has any number of objects
  if (!call_->chunked) keep_ = false; // the answer ends with the connection
}

void http_connection::begin_socket(etcd::method what) {
  const auto key = parser_->get()["Sec-WebSocket-Key"];
  begin_call(what);
  under_way_ = true;
  call_->chunked = false;
  keep_ = false;
  heard();
  write_text(out(), "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    "Sec-WebSocket-Accept: " +
                        websocket::accept_of({key.data(), key.size()}) + "\r\n\r\n");
  socket_ = std::make_unique<websocket>(2 * etcd::message_bytes_max(the_service().options()),
                                        [this](std::string_view text) { take_text(text); });
  flush_socket();
}

/// False: nothing more is to be read.
bool http_connection::take_frames() {
  const bool open = socket_->receive(read_.bytes());
  read_.clear();
  flush_socket();
  if (open && call_) return true;
  if (call_) { // the client closed the WebSocket
    ended_ = call_->id;
    call_.reset();
    hold_text(0);
    answered();
  }
  close_ended();
  return false;
}

void http_connection::take_text(std::string_view text) {
  if (!call_ || call_->whole) return;
  std::string body(text);
  static_cast<void>(feed_call(body, false));
}

void http_connection::flush_socket() {
  socket_->send(out());
  recount();
  wake_writer();
}

/// Takes bytes of the request's body. False: nothing more is to be read.
bool http_connection::feed_call(std::string& body, bool whole) {
  std::string messages;
  since_ = the_service().loop().now();
  etcd::json_call& json = call_->json;
  const std::size_t most = 2 * etcd::message_bytes_max(the_service().options());
  if (const etcd::call_head* const head = calls_.find(call_->id)) the_service().meet(head->by);
  if (json.bytes() + body.size() > most) return fail_call(etcd::request_too_large());
  if (!the_service().has_room_for(body.size(), json.bytes())) return fail_call(etcd::no_room_for_request());
  bool good = json.take(std::as_bytes(std::span(body)), messages);
  body.clear();
  whole = whole || (socket_ && json.has_all());
  if (good && whole) good = json.finish(messages);
  hold_text(json.bytes());
  call_->whole = whole;
  if (!good) return fail_call({etcd::grpc_code::invalid_argument, json.wrong()});
  if (whole) under_way_ = true;
  const std::int32_t id = call_->id;
  if (!messages.empty()) calls_.data(id, std::as_bytes(std::span(messages)));
  if (whole) calls_.whole(id);
  calls_.end_of_read();
  close_ended();
  return keep_ || lasts();
}

/// False: nothing more is to be read.
bool http_connection::fail_call(const etcd::grpc_status& s) {
  if (!call_->whole) keep_ = false;
  end(call_->id, s);
  close_ended();
  return keep_;
}

bool http_connection::is_open(std::int32_t id) const {
  return id == health_id ? under_way_ && !call_ : call_ && call_->id == id;
}

void http_connection::answer(std::int32_t id, std::span<const std::byte> message) {
  if (!is_open(id)) return;
  if (id == health_id) {
    const auto content = message.subspan(etcd::prefix_bytes);
    answered();
    return say_health(static_cast<asked>(content.front()),
                      {reinterpret_cast<const char*>(content.data()) + 1, content.size() - 1});
  }
  const std::string text = call_->json.answer(message);
  if (goes_on() || socket_) return say(text, message.size());
  call_->begun = true;
  answer(200, json_type, text);
}

void http_connection::add(std::int32_t id, std::span<const std::byte> piece) {
  if (!is_open(id)) return;
  std::string text;
  if (!call_->json.add(piece, text))
    return cut_off(id, {etcd::grpc_code::internal, "etcdserver: the answer is no valid message"});
  if (!std::exchange(call_->in_pieces, true) && !call_->chunked) keep_ = false; // the answer ends with the connection
  say(text, piece.size());
}

/// The answer's status was sent already. The client notices the missing rest when the connection ends.
void http_connection::cut_off(std::int32_t id, const etcd::grpc_status& s) {
  if (!is_open(id)) return;
  watcher().bad_client(remote(), "its answer ended early: " + s.text);
  end_call();
  break_off();
}

/// Sends a part of an answer that has several.
void http_connection::say(std::string_view text, std::size_t message_bytes) {
  if (socket_) {
    if (call_->in_pieces)
      socket_->add(text, false);
    else
      socket_->say(text.ends_with('\n') ? text.substr(0, text.size() - 1) : text);
    socket_->send(out());
    return said_part(message_bytes);
  }
  if (!std::exchange(call_->begun, true))
    write_head(out(), {.type = json_type, .chunked = call_->chunked, .keep = keep_, .more = cors_});
  if (call_->chunked) write_text(out(), chunk_size(text.size()));
  write_text(out(), text);
  if (call_->chunked) write_text(out(), "\r\n");
  said_part(message_bytes);
}

void http_connection::said_part(std::size_t message_bytes) {
  parts_.push_back({.end = left_ + out().size(), .message_bytes = message_bytes, .id = call_->id});
  recount();
  wake_writer();
}

void http_connection::end(std::int32_t id, const etcd::grpc_status& s) {
  if (!call_ || id != call_->id) return;
  const bool good = s.code == etcd::grpc_code::ok;
  if (socket_) {
    if (call_->in_pieces) socket_->add({}, true);
    if (!good) say(goes_on() ? etcd::json_call::last_line(s) : etcd::json_error(s), 0);
    socket_->close();
    flush_socket();
  } else if (!call_->begun) {
    const std::string text = good ? std::string() : goes_on() ? etcd::json_call::last_line(s) : etcd::json_error(s);
    if (!call_->whole) keep_ = false;
    answer(good ? 200 : etcd::http_status_of(s.code), json_type, text);
  } else if (goes_on() || call_->in_pieces) {
    if (!good) say(etcd::json_call::last_line(s), 0);
    if (call_->chunked) write_text(out(), chunk_size(0) + "\r\n");
    recount();
    wake_writer();
  }
  end_call();
}

void http_connection::end_call() {
  const bool lasted = lasts();
  // The rest of this request must not be read as the next one.
  if (!call_->whole || (lasted && !read_.empty())) keep_ = false;
  ended_ = call_->id;
  call_.reset();
  hold_text(0);
  answered();
  if (lasted && !keep_) connection::stop_reading();
}

/// Must not be called from within open_calls.
void http_connection::close_ended() {
  if (const auto id = std::exchange(ended_, std::nullopt)) calls_.closed(*id);
}

void http_connection::said() {
  close_ended();
}

void http_connection::hold_text(std::size_t bytes) {
  if (bytes > text_held_)
    the_service().memory().requests.take(bytes - text_held_);
  else
    the_service().memory().requests.give(text_held_ - bytes);
  text_held_ = bytes;
}

void http_connection::take_left() {
  if (the_service().may_ask()) answered_.set();
  calls_.take_left();
  close_ended();
}

} // namespace quorumd::api
