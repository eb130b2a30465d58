#include "daemon/cli/console/http_server.hpp"

#include "wire/byte_buffer.hpp"
#include "wire/http1/server.hpp"

#include <boost/asio/error.hpp>

#include <array>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

constexpr std::size_t read_room = std::size_t{16} * 1024;
constexpr std::chrono::milliseconds sweeps_every{1000};
/// The pause after a failed accept, for example if the process has no file descriptor left.
constexpr std::chrono::milliseconds accept_pause{100};

/// Every answer has these headers. The page can load from and talk to this server only. Other pages can neither embed
/// nor read it. The browser sends the address, which holds the token, to nobody. With trusted types, a script cannot
/// turn text into markup.
constexpr auto safe_headers = std::to_array<http1::header>({
    {"Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
                                "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                                "require-trusted-types-for 'script'; trusted-types 'none'"},
    {"Cross-Origin-Opener-Policy", "same-origin"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Referrer-Policy", "no-referrer"},
    {"X-Content-Type-Options", "nosniff"},
    {"X-Frame-Options", "DENY"},
    {"Cache-Control", "no-store"},
});

http_request take_http_request(http1::server& http) {
  http_request r{.method = std::string(http.method() == "HEAD" ? "GET" : http.method()),
                 .target = std::string(http.target()),
                 .host = std::string(http.field("Host").value_or("")),
                 .origin = std::string(http.field("Origin").value_or("")),
                 .body = std::move(http.body())};
  http.next_request();
  return r;
}

void respond_safely(http1::server& http, const http_response& r) {
  std::vector<http1::header> headers(safe_headers.begin(), safe_headers.end());
  if (!r.location.empty()) headers.push_back({"Location", r.location});
  http.respond(r.status, r.type, r.body, headers);
}

} // namespace

struct http_server::connection {
  connection(std::unique_ptr<coro::stream> s, std::size_t body_bytes_max, coro::time_point now)
      : stream(std::move(s))
      , http(out, body_bytes_max)
      , since(now) {}

  std::unique_ptr<coro::stream> stream;
  wire::byte_buffer out{0};
  http1::server http;
  bool working = false;   ///< a request is being answered
  bool closing = false;   ///< to make room for another
  coro::time_point since; ///< when the last step ended
};

http_server::http_server(coro::loop& l, std::unique_ptr<coro::acceptor> a, http_handler& h, http_limits limits)
    : loop_(l)
    , acceptor_(std::move(a))
    , handler_(h)
    , limits_(limits)
    , tasks_(l) {}

http_server::~http_server() = default;

coro::task<void> http_server::run() {
  tasks_.spawn(sweep());
  for (;;) {
    auto accepted = co_await acceptor_->accept(loop_);
    if (accepted.has_error()) {
      co_await loop_.timers().sleep_for(accept_pause);
      continue;
    }
    if (!make_room()) continue; // the end of `accepted` closes the new connection
    connections_.emplace_front(std::move(*accepted), limits_.body_bytes, loop_.now());
    tasks_.spawn(serve(connections_.begin()));
  }
}

coro::task<void> http_server::stop() {
  acceptor_->close();
  tasks_.cancel();
  co_await tasks_.join();
}

/// Returns false if every connection has a request under way.
bool http_server::make_room() {
  if (connections_.size() < limits_.connections) return true;
  connection* idlest = nullptr;
  for (connection& c : connections_) // the oldest comes last, and so leaves in a tie
    if (!c.working && !c.closing && (idlest == nullptr || c.since <= idlest->since)) idlest = &c;
  if (idlest == nullptr) return false;
  idlest->closing = true;
  idlest->stream->close(); // serve() then removes it from the list
  return connections_.size() < 2 * limits_.connections;
}

coro::task<void> http_server::sweep() {
  for (;;) {
    co_await loop_.timers().sleep_for(sweeps_every);
    for (connection& c : connections_) {
      if (c.working) continue; // requests to the cluster have deadlines
      if (loop_.now() - c.since > (c.http.has_begun() ? limits_.request_time : limits_.idle_time)) c.stream->close();
    }
  }
}

coro::task<void> http_server::serve(place c) {
  try {
    co_await talk(&*c);
  } catch (...) { // cancelled, or closed by the sweeper
    connections_.erase(c);
    throw;
  }
  connections_.erase(c);
}

coro::task<void> http_server::talk(connection* c) {
  for (bool open = true; open && c->http.keeps_alive();) {
    if (!c->http.has_begun() && !c->http.input().empty()) c->since = loop_.now(); // a request begins
    const http1::server::progress step = c->http.parse();
    if (step.error) {
      respond_safely(c->http, {.status = step.error->status, .type = "text/plain", .body = "not understood\n"});
    } else if (c->http.is_complete()) {
      c->working = true;
      auto answering = handler_.answer(take_http_request(c->http));
      const http_response response = co_await std::move(answering);
      c->working = false;
      respond_safely(c->http, response);
    } else {
      if (step.needs_input) open = co_await read(c);
      continue;
    }
    open = co_await write(c);
  }
}

/// Reads once, or waits for bytes. Returns false if the client has left.
coro::task<bool> http_server::read(connection* c) {
  const auto n = c->stream->read_some({c->http.input().prepare(read_room), read_room});
  if (n.has_value())
    c->http.input().commit(*n);
  else if (n.error() == boost::asio::error::would_block)
    co_await c->stream->readable();
  else
    co_return false;
  co_return true;
}

/// Returns false if the connection broke.
coro::task<bool> http_server::write(connection* c) {
  c->since = loop_.now();
  while (!c->out.empty()) {
    const auto n = c->stream->write_some(c->out.bytes());
    if (n.has_value()) {
      c->out.consume(*n);
      c->since = loop_.now();
    } else if (n.error() == boost::asio::error::would_block) {
      co_await c->stream->writable();
    } else {
      co_return false;
    }
  }
  co_return true;
}

} // namespace quorumd::cli
