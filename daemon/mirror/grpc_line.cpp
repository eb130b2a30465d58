#include "daemon/mirror/grpc_line.hpp"

#include "coro/event.hpp"
#include "coro/task_group.hpp"
#include "daemon/api/etcd/grpc_text.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <nghttp2/nghttp2.h>

#include <charconv>
#include <vector>

namespace quorumd::mirror {
namespace {

using api::etcd::message_length;
using api::etcd::prefix_bytes;

template <class T>
T finish_on(coro::loop& l, coro::task<T> t) {
  return boost::asio::co_spawn(l.get_executor(), std::move(t), boost::asio::use_future).get();
}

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

grpc_line::grpc_line(coro::loop& l, coro::network& n, const coro::endpoint& to, bool tls, coro::duration timeout)
    : loop_(l)
    , authority_(coro::to_string(to))
    , tls_(tls) {
  auto dialed = finish_on(l, n.connect(l, to, timeout));
  if (dialed)
    stream_ = std::move(*dialed);
  else
    broken_ = {grpc_code::unavailable, dialed.error().message()};
  open_session();
}

grpc_line::~grpc_line() {
  finish_on(loop_, close());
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
  nghttp2_session_callbacks_set_on_header_callback(
      on, [](auto*, auto*, auto* name, auto name_bytes, auto* value, auto value_bytes, auto, void* self) {
        static_cast<grpc_line*>(self)->take_header(chars(name, name_bytes), chars(value, value_bytes));
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      on, [](auto*, auto, auto, auto* data, auto bytes, void* self) {
        static_cast<grpc_line*>(self)->received_ += chars(data, bytes);
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(on, [](auto*, auto, auto, void* self) {
    static_cast<grpc_line*>(self)->ended_ = true;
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

void grpc_line::take_header(std::string_view name, std::string_view value) {
  if (name == "grpc-message") status_.text = value;
  std::uint32_t code = 0;
  if (name == "grpc-status" && std::from_chars(value.begin(), value.end(), code).ec == std::errc())
    status_.code = static_cast<grpc_code>(code);
}

void grpc_line::begin(const std::string& path, const std::string& message, const std::string& token) {
  request_.assign(prefix_bytes, '\0').append(message);
  api::etcd::write_prefix(reinterpret_cast<std::byte*>(request_.data()), message.size());
  received_.clear();
  request_sent_ = received_taken_ = 0;
  status_ = {grpc_code::unavailable, "the server ended the call"};
  std::vector fields{header_field(":method", "POST"),
                     header_field(":scheme", tls_ ? "https" : "http"),
                     header_field(":path", path),
                     header_field(":authority", authority_),
                     header_field("content-type", "application/grpc"),
                     header_field("te", "trailers"),
                     header_field("hasleader", "true")};
  if (!token.empty()) fields.push_back(header_field("token", token));
  nghttp2_data_provider body{};
  body.read_callback = [](auto*, auto, std::uint8_t* into, std::size_t room, std::uint32_t* flags, auto*, void* self) {
    auto& line = *static_cast<grpc_line*>(self);
    const std::size_t n = line.request_.copy(reinterpret_cast<char*>(into), room, line.request_sent_);
    line.request_sent_ += n;
    if (line.request_sent_ == line.request_.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(n);
  };
  ended_ = nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &body, nullptr) < 0;
}

std::optional<grpc_status> grpc_line::outcome() const {
  return ended_ ? status_ : broken_;
}

bool grpc_line::has_message() const {
  const std::string_view rest = std::string_view(received_).substr(received_taken_);
  return rest.size() >= prefix_bytes && rest.size() - prefix_bytes >= message_length(rest);
}

std::optional<std::string> grpc_line::next(coro::duration patience) {
  if (!has_message() && !outcome()) finish_on(loop_, pump(patience));
  if (!has_message()) return std::nullopt;
  const std::string_view rest = std::string_view(received_).substr(received_taken_);
  received_taken_ += prefix_bytes + message_length(rest);
  return std::string(rest.substr(prefix_bytes, message_length(rest)));
}

coro::task<void> grpc_line::pump(coro::duration patience) {
  received_.erase(0, std::exchange(received_taken_, 0));
  for (write(); !has_message() && !outcome(); write()) {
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
  else if (received_.size() >= prefix_bytes && message_length(received_) > message_bytes_max)
    broken_ = {grpc_code::resource_exhausted, "its answer is too large"};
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
