#include "daemon/replication/mirror/grpc_line.hpp"

#include "consensus/types/number.hpp"
#include "coro/event.hpp"
#include "coro/task_group.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <nghttp2/nghttp2.h>

#include <utility>
#include <vector>

namespace quorumd::mirror {
namespace {

using api::etcd::message_length;
using api::etcd::prefix_bytes;

coro::task<void> set_after(coro::task<void> t, coro::event* e) {
  co_await std::move(t);
  e->set();
}

std::string_view chars(const std::uint8_t* at, std::size_t size) {
  return {reinterpret_cast<const char*>(at), size};
}

nghttp2_nv header_field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view s) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(s.data())); };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

} // namespace

std::string framed(const std::string& message) {
  std::string out = std::string(prefix_bytes, '\0') + message;
  api::etcd::write_prefix(reinterpret_cast<std::byte*>(out.data()), message.size());
  return out;
}

bool grpc_line::call::has_message() const {
  const std::string_view rest = std::string_view(received).substr(taken);
  return rest.size() >= prefix_bytes && rest.size() - prefix_bytes >= message_length(rest);
}

std::string grpc_line::call::take_message() {
  const std::string_view rest = std::string_view(received).substr(taken);
  if (taken == 0 && rest.size() == prefix_bytes + message_length(rest)) // a copy would double a large page
    return std::move(std::exchange(received, {}).erase(0, prefix_bytes));
  taken += prefix_bytes + message_length(rest);
  return std::string(rest.substr(prefix_bytes, message_length(rest)));
}

grpc_line::grpc_line(const side& s, const coro::endpoint& to)
    : loop_(s.loop)
    , thread_(s.thread)
    , authority_(coro::to_string(to))
    , tls_(s.tls)
    , message_bytes_max_(s.message_bytes_max)
    , greeting_(client::greeting_for_keyspace(s.keyspace))
    , unwritten_(std::as_bytes(std::span(greeting_))) {
  const coro::duration limit = s.dial_timeout == coro::duration::zero() ? s.timeout : s.dial_timeout;
  auto dialed = thread_.result_of(loop_, s.network.connect(loop_, to, limit));
  if (dialed)
    stream_ = std::move(*dialed);
  else
    broken_ = {grpc_code::unavailable, dialed.error().message()};
  open_session();
}

grpc_line::~grpc_line() {
  thread_.finish(loop_, close());
  nghttp2_session_del(session_);
}

coro::task<void> grpc_line::close() {
  if (stream_) stream_->abort();
  stream_.reset();
  co_return;
}

void grpc_line::open_session() {
  nghttp2_session_callbacks* on = nullptr;
  nghttp2_session_callbacks_new(&on);
  nghttp2_session_callbacks_set_on_header_callback(on, [](auto*, auto* frame, auto* name, auto name_bytes, auto* value,
                                                          auto value_bytes, auto, void* self) {
    static_cast<grpc_line*>(self)->take_header(frame->hd.stream_id, chars(name, name_bytes), chars(value, value_bytes));
    return 0;
  });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      on, [](auto*, auto, auto id, auto* data, auto bytes, void* self) {
        static_cast<grpc_line*>(self)->take_data(id, chars(data, bytes));
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(on, [](auto*, auto id, auto, void* self) {
    static_cast<grpc_line*>(self)->take_end(id);
    return 0;
  });
  nghttp2_session_client_new(&session_, on, this);
  nghttp2_session_callbacks_del(on);
  constexpr std::int32_t window = 16 * 1024 * 1024;
  const nghttp2_settings_entry settings[]{{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                                          {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings, std::size(settings));
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, window);
}

grpc_line::call* grpc_line::find(std::int32_t stream_id) {
  const auto at = calls_.find(stream_id);
  return at == calls_.end() ? nullptr : &at->second;
}

void grpc_line::take_header(std::int32_t stream_id, std::string_view name, std::string_view value) {
  call* c = find(stream_id);
  if (c == nullptr) return;
  if (name == "grpc-message") c->status.text = value;
  if (name != "grpc-status") return;
  if (const auto code = parse_number<std::uint32_t>(value)) c->status.code = static_cast<grpc_code>(*code);
}

void grpc_line::take_data(std::int32_t stream_id, std::string_view data) {
  call* c = find(stream_id);
  if (c == nullptr) return;
  c->received += data;
  const std::size_t announced = c->received.size() >= prefix_bytes ? message_length(c->received) : 0;
  if (c->received.size() > 2 * message_bytes_max_ || announced > message_bytes_max_)
    broken_ = {grpc_code::resource_exhausted, "its answer is too large"};
  else
    c->received.reserve(prefix_bytes + announced);
}

void grpc_line::take_end(std::int32_t stream_id) {
  if (call* c = find(stream_id); c != nullptr && !std::exchange(c->ended, true)) --unended_;
}

void grpc_line::begin(const std::string& path, std::string body, const std::string& token) {
  std::vector fields{header_field(":method", "POST"),
                     header_field(":scheme", tls_ ? "https" : "http"),
                     header_field(":path", path),
                     header_field(":authority", authority_),
                     header_field("content-type", "application/grpc"),
                     header_field("te", "trailers"),
                     header_field("hasleader", "true")};
  if (!token.empty()) fields.push_back(header_field("token", token));
  nghttp2_data_provider provider{};
  provider.read_callback = [](auto*, auto id, std::uint8_t* into, std::size_t room, std::uint32_t* flags, auto*,
                              void* self) -> ssize_t {
    call* c = static_cast<grpc_line*>(self)->find(id);
    if (c == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::size_t n = c->request.copy(reinterpret_cast<char*>(into), room, c->sent);
    c->sent += n;
    if (c->sent == c->request.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(n);
  };
  const std::int32_t id = nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &provider, nullptr);
  if (id < 0) {
    broken_ = {grpc_code::unavailable, "the connection takes no more calls"};
    return;
  }
  calls_.emplace(id, call{.request = std::move(body)});
  ++unended_;
}

std::vector<std::optional<grpc_reply>> grpc_line::exchange(const std::string& path, std::vector<std::string> bodies,
                                                           const std::string& token, coro::duration patience) {
  for (std::string& body : bodies) {
    if (broken_) break;
    begin(path, std::move(body), token);
  }
  thread_.finish(loop_, pump(patience, nullptr));
  std::vector<std::optional<grpc_reply>> replies(bodies.size());
  if (broken_) replies.assign(bodies.size(), grpc_reply{*broken_});
  auto reply = replies.begin();
  for (auto& [id, c] : calls_) {
    if (c.ended) *reply = grpc_reply{c.status};
    while (c.ended && c.has_message()) (*reply)->messages.push_back(c.take_message());
    ++reply;
  }
  if (unended_ != 0 && !broken_) broken_ = {grpc_code::unavailable, "it did not answer in time"};
  calls_.clear();
  return replies;
}

std::optional<grpc_status> grpc_line::outcome() const {
  return !calls_.empty() && calls_.begin()->second.ended ? calls_.begin()->second.status : broken_;
}

std::optional<std::string> grpc_line::next(coro::duration patience) {
  if (calls_.empty()) return std::nullopt;
  call& c = calls_.begin()->second;
  if (!c.has_message() && !outcome()) {
    c.received.erase(0, std::exchange(c.taken, 0));
    thread_.finish(loop_, pump(patience, &c));
  }
  return c.has_message() ? std::optional(c.take_message()) : std::nullopt;
}

coro::task<void> grpc_line::pump(coro::duration patience, const call* stream) {
  for (write(); unended_ != 0 && !broken_ && (stream == nullptr || !stream->has_message()); write()) {
    if (read()) continue;
    const bool moves = co_await wait(patience);
    if (!moves) break;
  }
}

void grpc_line::write() {
  while (!broken_) {
    if (unwritten_.empty()) {
      const std::uint8_t* at = nullptr;
      const ssize_t made = nghttp2_session_mem_send(session_, &at);
      if (made <= 0) return;
      unwritten_ = std::as_bytes(std::span(at, static_cast<std::size_t>(made)));
    }
    const auto n = stream_->write_some(unwritten_);
    if (coro::would_block(n.error())) return;
    if (!n) broken_ = {grpc_code::unavailable, n.error().message()};
    if (n) unwritten_ = unwritten_.subspan(*n);
  }
}

/// False: it has to wait.
bool grpc_line::read() {
  std::uint8_t bytes[65'536];
  const auto n = stream_->read_some(std::as_writable_bytes(std::span(bytes)));
  if (coro::would_block(n.error())) return false;
  if (!n)
    broken_ = {grpc_code::unavailable,
               n.error() == boost::asio::error::eof ? "it closed the connection" : n.error().message()};
  else if (nghttp2_session_mem_recv(session_, bytes, *n) < 0)
    broken_ = {grpc_code::unavailable, "it does not speak gRPC"};
  return true;
}

/// Whether the stream became ready in time.
coro::task<bool> grpc_line::wait(coro::duration patience) {
  const coro::time_point until = loop_.now() + patience;
  coro::event first(loop_);
  coro::task_group waits(loop_);
  waits.spawn(set_after(stream_->readable(), &first));
  if (!unwritten_.empty()) waits.spawn(set_after(stream_->writable(), &first));
  waits.spawn(set_after(loop_.timers().sleep_until(until), &first));
  co_await first.wait();
  waits.cancel();
  co_await waits.join();
  co_return loop_.now() < until;
}

} // namespace quorumd::mirror
