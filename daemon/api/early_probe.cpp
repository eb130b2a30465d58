#include "daemon/api/early_probe.hpp"

#include "coro/whole_io.hpp"
#include "daemon/api/http/http_response.hpp"
#include "daemon/api/opening.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/http1/server.hpp"
#include "wire/http2/multiplexer.hpp"
#include "wire/uri/uri.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::api {
namespace {

constexpr std::size_t probe_bytes_max = std::size_t{64} * 1024;

http_response early_response(std::string_view target) {
  const std::string_view path = uri::target_of(target).path;
  if (path == "/livez") return {200, "text/plain", "ok"};
  if (path == "/health")
    return {503, "application/json", R"({"health":"false","reason":"this node waits to join its cluster"})"};
  if (path.starts_with("/v3"))
    return {503, "application/json",
            R"({"error":"etcdserver: no leader","code":14,"message":"etcdserver: no leader"})"};
  return {503, "text/plain", "this node waits to join its cluster; its log says why\n"};
}

class http1_probe {
 public:
  explicit http1_probe(wire::byte_buffer& out)
      : http_(out, probe_bytes_max) {}

  /// Answers once the head is complete. False: the connection is over.
  bool take(std::span<const std::byte> bytes) {
    if (!http_.keeps_alive()) return true;
    http_.input().append(bytes);
    if (!http_.parse().error && !http_.has_head()) return true;
    const http_response r = early_response(http_.target());
    http_.close_afterwards();
    http_.respond(r.status, r.type, r.body);
    return true;
  }

 private:
  http1::server http_;
};

/// Sends its settings only after a request. gRPC's clients wait for them, so they send no calls here.
class http2_probe final : http2::multiplexer::handler {
 public:
  explicit http2_probe(wire::byte_buffer& out)
      : out_(out) {}

  bool take(std::span<const std::byte> bytes) {
    if (!http2_.receive(bytes, {})) return false;
    if (!answered_) return true;
    http2_.go_away();
    http2_.send(out_, probe_bytes_max);
    return true;
  }

 private:
  bool header(std::int32_t, std::string_view name, std::string_view value) override {
    if (name == ":path") response_ = early_response(value);
    if (name == ":method") wants_body_ = value != "HEAD";
    return true;
  }
  void request_ended(std::int32_t id) override {
    answered_ = true;
    http2_.begin_answer(id, {{":status", response_.status == 200 ? "200" : "503"}, {"content-type", response_.type}});
    if (wants_body_) http2_.add(id, std::as_bytes(std::span(response_.body)));
    http2_.end(id, {});
  }
  void stream_begun(std::int32_t) override {}
  void remember_headers(std::int32_t) override {}
  void same_headers(std::int32_t) override {}
  void data(std::int32_t, std::span<const std::byte>) override {}
  void body_left(std::int32_t, std::size_t) override {}
  void stream_closed(std::int32_t) override {}

  wire::byte_buffer& out_;
  http2::multiplexer http2_{
      {.streams_max = 1, .stream_window = http2::window_at_first, .connection_window = http2::window_at_first}, *this};
  http_response response_ = early_response({});
  bool wants_body_ = true;
  bool answered_ = false;
};

/// Reads until the client closes the connection, because an earlier close could lose the answer.
template <class Probe>
coro::task<void> run_probe(coro::stream* s, opening o) {
  wire::byte_buffer out;
  Probe probe(out);
  std::array<std::byte, 4096> input{};
  std::span<const std::byte> fresh = o.first;
  for (std::size_t taken = 0; !fresh.empty() && taken < probe_bytes_max && probe.take(fresh);) {
    auto writing = coro::transfer_all<const std::byte>(s, out.bytes());
    const coro::transferred written = co_await std::move(writing);
    if (written.error) break;
    out.clear();
    auto reading = read_any(s, input);
    const std::size_t n = co_await std::move(reading);
    fresh = std::span(input).first(n);
    taken += n;
  }
}

} // namespace

coro::task<void> answer_early_probe(coro::stream* s) {
  auto reading = read_opening(s);
  const opening o = co_await std::move(reading);
  if (o.error || (o.protocol != spoken::http_1 && o.protocol != spoken::http_2)) co_return;
  auto answering = o.protocol == spoken::http_1 ? run_probe<http1_probe>(s, o) : run_probe<http2_probe>(s, o);
  co_await std::move(answering);
}

} // namespace quorumd::api
