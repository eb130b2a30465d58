#include "daemon/api/opening.hpp"

#include "coro/whole_io.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/http2/multiplexer.hpp"
#include "wire/tls/invitation.hpp"

#include <format>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::api {
namespace {

/// A refused client may send so much before the connection is closed.
constexpr std::size_t refused_bytes_max = std::size_t{256} * 1024;

std::string_view opening_text(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Frames of quorumd's own protocol begin with a zero byte.
spoken protocol_of(std::string_view first) {
  if (first == tls::invitation_greeting) return spoken::invitation;
  if (first == "PRI ") return spoken::http_2;
  for (const std::string_view verb : {"GET ", "POST", "PUT ", "HEAD", "DELE", "OPTI", "PATC", "CONN", "TRAC"})
    if (first == verb) return spoken::http_1;
  return spoken::native;
}

/// Answers every request of an HTTP/2 connection with the refusal. Clients of gRPC show the text of a status, but not
/// that of a GOAWAY.
class http2_refuser final : http2::multiplexer::handler {
 public:
  http2_refuser(bool may_retry, std::string text)
      : may_retry_(may_retry)
      , text_(std::move(text)) {}

  /// Appends the answers to `out`. False: the connection is over.
  bool answer(std::span<const std::byte> bytes, wire::byte_buffer& out) {
    const bool good = http2_.receive(bytes, {});
    if (answered_) http2_.go_away();
    http2_.send(out, refused_bytes_max);
    return good;
  }

 private:
  void stream_begun(std::int32_t) override {}
  bool header(std::int32_t, std::string_view name, std::string_view value) override {
    if (name == "content-type") is_grpc_ = value.starts_with("application/grpc");
    return true;
  }
  void headers_ended(std::int32_t id) override {
    answered_ = true;
    if (is_grpc_)
      return http2_.answer(id, {{":status", "200"},
                                {"content-type", "application/grpc"},
                                {"grpc-status", may_retry_ ? "14" : "7"}, // UNAVAILABLE, PERMISSION_DENIED
                                {"grpc-message", text_}});
    http2_.begin_answer(id, {{":status", may_retry_ ? "503" : "403"}, {"content-type", "text/plain"}});
    http2_.add(id, std::as_bytes(std::span(text_)));
    http2_.end(id, {});
  }
  void remember_headers(std::int32_t) override {}
  void same_headers(std::int32_t) override {}
  void data(std::int32_t, std::span<const std::byte>) override {}
  void request_ended(std::int32_t) override {}
  void body_left(std::int32_t, std::size_t) override {}
  void stream_closed(std::int32_t) override {}

  const bool may_retry_;
  const std::string text_;
  http2::multiplexer http2_{
      {.streams_max = 100, .stream_window = http2::window_at_first, .connection_window = http2::window_at_first},
      *this};
  bool is_grpc_ = false;
  bool answered_ = false;
};

std::string http1_refusal(bool may_retry, const std::string& text) {
  return std::format("HTTP/1.1 {}\r\nContent-Type: text/plain\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}\n",
                     may_retry ? "503 Service Unavailable" : "403 Forbidden", text.size() + 1, text);
}

} // namespace

coro::task<std::size_t> read_any(coro::stream* s, std::span<std::byte> into) {
  try {
    for (;;) {
      co_await s->readable();
      const auto n = s->read_some(into);
      if (n || !coro::would_block(n.error())) co_return n ? *n : 0;
    }
  } catch (const boost::system::system_error&) { // the stream was closed meanwhile
  }
  co_return 0;
}

coro::task<opening> read_opening(coro::stream* s) {
  opening o;
  auto reading = coro::transfer_all<std::byte>(s, o.first);
  coro::transferred read = co_await std::move(reading);
  if (!read.error && opening_text(o.first) == client::keyspace_greeting) {
    std::array<std::byte, 1> length{};
    auto reading_length = coro::transfer_all<std::byte>(s, length);
    read = co_await std::move(reading_length);
    o.keyspace.emplace(std::to_integer<std::size_t>(length[0]), '\0');
    const std::array<std::span<std::byte>, 2> rest{std::as_writable_bytes(std::span(*o.keyspace)), o.first};
    for (const std::span<std::byte> part : rest) {
      if (read.error) break;
      auto reading_part = coro::transfer_all(s, part);
      read = co_await std::move(reading_part);
    }
  }
  o.error = read.error;
  o.protocol = protocol_of(opening_text(o.first));
  co_return o;
}

coro::task<void> refuse_opening(coro::stream* s, opening o, wire::request_errc why, std::string text) {
  const bool may_retry = why == wire::request_errc::overloaded;
  wire::byte_buffer out;
  std::optional<http2_refuser> refuser;
  bool goes_on = true;
  if (o.protocol == spoken::http_2) {
    goes_on = refuser.emplace(may_retry, text).answer(o.first, out);
  } else if (o.protocol == spoken::http_1) {
    const std::string response = http1_refusal(may_retry, text);
    out.append(std::as_bytes(std::span(response)));
  } else {
    client::encode_reply(out, 0, client::client_error{.code = why, .text = text, .leader = {}, .store = {}});
  }
  std::array<std::byte, 4096> room{};
  for (std::size_t taken = 0;;) {
    auto writing = coro::transfer_all<const std::byte>(s, out.bytes());
    const coro::transferred written = co_await std::move(writing);
    out.clear();
    if (written.error || !goes_on || taken >= refused_bytes_max) break;
    auto reading = read_any(s, room);
    const std::size_t n = co_await std::move(reading);
    if (n == 0) break;
    taken += n;
    if (refuser) goes_on = refuser->answer(std::span(room).first(n), out);
  }
  s->close();
}

} // namespace quorumd::api
