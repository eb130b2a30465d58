#include "daemon/cli/console/console_service.hpp"
#include "tests/daemon/client/scripts.hpp"

#include <doctest/doctest.h>

// `quorumd console` over real sockets. A scripted server plays the cluster.
namespace quorumd::tests::console_server_test {
namespace {

using cli::http_request;
using cli::http_response;

class echo final : public cli::http_handler {
 public:
  coro::task<http_response> answer(http_request r) override {
    ++asked;
    co_return http_response{.body = r.method + " " + r.target + " " + r.body};
  }
  int asked = 0;
};

/// A browser's connection.
class visitor {
 public:
  explicit visitor(std::unique_ptr<coro::stream> s)
      : stream_(std::move(s)) {}

  coro::task<void> send(std::string text) {
    for (std::string_view left = text; !left.empty();) {
      const auto n = stream_->write_some(std::as_bytes(std::span(left)));
      if (n.has_value())
        left.remove_prefix(*n);
      else if (n.error() == boost::asio::error::would_block)
        co_await stream_->writable();
      else
        co_return;
    }
  }
  /// Everything up to and with that text, or to the end of the connection.
  coro::task<std::string> read_to(std::string end) {
    for (std::string out;;) {
      if (const auto at = in_.find(end); !end.empty() && at != std::string::npos) {
        out = in_.substr(0, at + end.size());
        in_.erase(0, out.size());
        co_return out;
      }
      std::array<std::byte, 4096> room{};
      const auto n = stream_->read_some(room);
      if (n.has_value())
        in_.append(reinterpret_cast<const char*>(room.data()), *n);
      else if (n.error() == boost::asio::error::would_block)
        co_await stream_->readable();
      else
        co_return std::exchange(in_, {});
    }
  }

 private:
  std::unique_ptr<coro::stream> stream_;
  std::string in_;
};

coro::task<std::unique_ptr<visitor>> visit(test_loop* t, coro::endpoint at) {
  const coro::duration patience = 5s;
  auto s = co_await t->network.connect(t->loop, std::move(at), patience);
  co_return std::make_unique<visitor>(std::move(s.value()));
}

constexpr const char* simple_get = "GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n";

/// Requests one after the other on a connection, also in pieces and several at a time; what is none ends it.
coro::task<void> talk_http(test_loop* t) {
  auto listening = t->network.listen(t->loop, {"127.0.0.1", 0});
  const coro::endpoint at = (*listening)->local();
  echo handler;
  cli::http_server server(t->loop, std::move(*listening), handler, {.connections = 2, .body_bytes = 100});
  coro::task_group running(t->loop);
  running.spawn(server.run());

  const auto first = co_await visit(t, at);
  co_await first->send("GET /a HTTP/1.1\r\nHo");
  co_await first->send("st: x\r\n\r\nPOST /b HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello");
  const std::string a = co_await first->read_to("GET /a ");
  CHECK(a.starts_with("HTTP/1.1 200 OK\r\n"));
  CHECK(a.contains("Content-Security-Policy: default-src 'none';"));
  CHECK(a.contains("X-Content-Type-Options: nosniff"));
  const std::string b = co_await first->read_to("POST /b hello");
  CHECK(b.ends_with("POST /b hello"));
  co_await first->send("POST /c HTTP/1.1\r\nContent-Length: 101\r\n\r\n");
  const std::string large = co_await first->read_to("");
  CHECK(large.starts_with("HTTP/1.1 413"));
  CHECK(large.contains("Connection: close"));

  const auto babbler = co_await visit(t, at);
  co_await babbler->send("\x16\x03\x01 this is TLS\r\n\r\n");
  const std::string wrong = co_await babbler->read_to("");
  CHECK(wrong.starts_with("HTTP/1.1 400"));
  CHECK(handler.asked == 2);

  // The third makes the one leave that was idle longest.
  const auto one = co_await visit(t, at);
  co_await one->send(simple_get);
  const std::string served = co_await one->read_to("GET /x ");
  CHECK(!served.empty());
  const auto two = co_await visit(t, at);
  co_await two->send(simple_get);
  const std::string also = co_await two->read_to("GET /x ");
  CHECK(!also.empty());
  const auto three = co_await visit(t, at);
  co_await three->send(simple_get);
  const std::string third = co_await three->read_to("GET /x ");
  CHECK(third.starts_with("HTTP/1.1 200"));
  co_await two->send(simple_get);
  const std::string again = co_await two->read_to("GET /x ");
  CHECK(!again.empty());
  const std::string ended = co_await one->read_to("");
  CHECK(ended.empty());

  running.cancel();
  co_await running.join();
  co_await server.stop();
  CHECK(server.connections() == 0);
}

std::string change_in(const request& r) {
  if (const auto* c = std::get_if<kv::command>(&r.what.body)) {
    if (std::holds_alternative<kv::open_session>(*c)) return "session";
    if (std::holds_alternative<kv::close_session>(*c)) return "close";
    return std::holds_alternative<kv::txn>(*c) ? "txn" : "command";
  }
  if (std::holds_alternative<client::leader_transfer>(r.what.body)) return "transfer";
  return std::holds_alternative<client::range_read>(r.what.body) ? "range" : "other";
}

/// Notes what it is asked. Transactions find the key changed.
coro::task<void> keeps_account(script_connection* c, script_server* s) {
  co_await c->greet();
  for (;;) {
    const request r = co_await c->read();
    if (r.what.id == 0) co_return;
    const std::string kind = change_in(r);
    s->seen.push_back(kind);
    kv::reply done{.revision = revision(9), .body = kv::done_reply{}};
    if (kind == "session") done.body = kv::open_session_reply{session_id(5)};
    if (kind == "txn") done.body = kv::txn_reply{.succeeded = false, .responses = {}};
    if (kind == "range") {
      kv::range_reply found{.revision = revision(9), .kvs = {}, .count = 1};
      found.kvs.push_back({"k", "<b>\xff", revision(3), revision(4), 2, {}});
      client::encode_reply(c->out, r.what.id, kv::result<kv::range_reply>(found));
    } else {
      client::encode_reply(c->out, r.what.id, kv::result<kv::reply>(done));
    }
    co_await c->send();
  }
}

/// Asks a console that talks to this server.
coro::task<http_response> ask(test_loop* t, script_server* s, bool may_write, std::string method, std::string what) {
  const auto client = t->connect_to({s->endpoint()});
  client::client_options options;
  options.endpoints = {s->endpoint()};
  cli::command_context context{{t->loop, t->network, t->entropy, *client, options, 5s}};
  cli::fleet all(context, {});
  const cli::cluster_view view(context, all, "test");
  const cli::gate g(t->entropy);
  cli::console_service service(context, context, all, view, g, may_write);
  http_request r{
      .method = std::move(method), .target = g.page_path() + what, .host = "localhost", .origin = {}, .body = "v"};
  http_response answered = co_await service.answer(std::move(r));
  co_await all.stop();
  co_await client->stop();
  co_return answered;
}

/// Without --write no change reaches the cluster, whatever the page sends.
coro::task<void> refuse_changes(test_loop* t) {
  script_server server(t->loop, t->network, {keeps_account});
  for (const char* what : {"api/put?key=k&seen=4", "api/delete?key=k&seen=4", "api/transfer?to=n2"}) {
    const http_response r = co_await ask(t, &server, false, "POST", what);
    CHECK(r.status == 403);
    CHECK(r.body.contains("--write"));
  }
  CHECK(server.seen.empty());
  const http_response put = co_await ask(t, &server, true, "GET", "api/put?key=k&seen=4");
  CHECK(put.status == 404); // a link changes nothing
  CHECK(server.seen.empty());
  co_await server.stop();
}

/// A key that changed since the page read it is left alone.
coro::task<void> notice_conflicts(test_loop* t) {
  script_server server(t->loop, t->network, {keeps_account});
  const http_response r = co_await ask(t, &server, true, "POST", "api/put?key=k&seen=4");
  CHECK(r.status == 409);
  CHECK(server.seen == std::vector<std::string>{"session", "txn", "close"});
  const http_response blind = co_await ask(t, &server, true, "POST", "api/put?key=k");
  CHECK(blind.status == 400);
  co_await server.stop();
}

coro::task<void> show_bytes(test_loop* t) {
  script_server server(t->loop, t->network, {keeps_account});
  const http_response r = co_await ask(t, &server, false, "GET", "api/key?key=k");
  CHECK(r.status == 200);
  CHECK(r.type == "application/json");
  CHECK(r.body.contains(R"("value_base64":"PGI+/w==")"));
  CHECK(r.body.contains(R"("stale":true)")); // no leader was seen
  const http_response page = co_await ask(t, &server, false, "GET", "");
  CHECK(page.type == "text/html; charset=utf-8");
  const http_response none = co_await ask(t, &server, false, "GET", "../console.css");
  CHECK(none.status == 404);
  co_await server.stop();
}

} // namespace

TEST_CASE("the console's HTTP server") {
  on_a_loop(talk_http);
}
TEST_CASE("a console without --write") {
  on_a_loop(refuse_changes);
}
TEST_CASE("a change of a key that was changed meanwhile") {
  on_a_loop(notice_conflicts);
}
TEST_CASE("a value that is no text") {
  on_a_loop(show_bytes);
}

} // namespace quorumd::tests::console_server_test
