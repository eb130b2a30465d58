#include "coro/certificate.hpp"
#include "tests/coro/sockets.hpp"
#include "tests/wire/tls/files.hpp"
#include "wire/tls/error.hpp"
#include "wire/tls/network.hpp"
#include "wire/tls/secure_stream.hpp"

#include <doctest/doctest.h>

#include <future>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::tls::test {
namespace {

using coro::test::running_loop;
using coro::test::stream_ptr;
namespace errors = boost::asio::error;
using boost::system::error_code;

struct ends {
  std::unique_ptr<secure_stream> client;
  std::unique_ptr<secure_stream> server;
  error_code client_error;
  error_code server_error;
};

coro::task<void> greet(secure_stream* s, error_code* how) {
  try {
    *how = co_await s->shake_hands();
  } catch (const boost::system::system_error& e) {
    *how = e.code();
  }
  if (*how) s->close();
}

/// Both ends of a connection, after their handshake.
coro::task<void> meet(coro::loop* l, secure_stream::options client, secure_stream::options server, ends* out) {
  stream_ptr a;
  stream_ptr b;
  co_await coro::test::connect_pair(l, "", &a, &b);
  out->client = std::make_unique<secure_stream>(*l, std::move(a), std::move(client));
  out->server = std::make_unique<secure_stream>(*l, std::move(b), std::move(server));
  coro::task_group both(*l);
  both.spawn(greet(out->client.get(), &out->client_error));
  both.spawn(greet(out->server.get(), &out->server_error));
  co_await both.join();
}

coro::task<error_code> write_all(coro::stream* s, std::span<const std::byte> rest) {
  while (!rest.empty()) {
    const auto n = s->write_some(rest);
    if (n) {
      rest = rest.subspan(*n);
      continue;
    }
    if (n.error() != errors::would_block) co_return n.error();
    co_await s->writable();
  }
  co_return error_code();
}

coro::task<error_code> read_all(coro::stream* s, std::span<std::byte> room) {
  while (!room.empty()) {
    const auto n = s->read_some(room.first(std::min<std::size_t>(room.size(), 100'003)));
    if (n) {
      room = room.subspan(*n);
      continue;
    }
    if (n.error() != errors::would_block) co_return n.error();
    co_await s->readable();
  }
  co_return error_code();
}

coro::task<void> write_numbers(coro::stream* s, const std::vector<std::uint32_t>* numbers) {
  auto writing = write_all(s, std::as_bytes(std::span(*numbers)));
  const error_code how = co_await std::move(writing);
  CHECK_MESSAGE(!how, how.message());
}
coro::task<void> read_numbers(coro::stream* s, std::vector<std::uint32_t>* numbers) {
  auto reading = read_all(s, std::as_writable_bytes(std::span(*numbers)));
  const error_code how = co_await std::move(reading);
  CHECK_MESSAGE(!how, how.message());
}

/// Reads one byte. With TLS 1.3 a client learns only then that it was refused.
coro::task<void> read_one(coro::stream* s, error_code* how) {
  std::byte one[1];
  auto reading = read_all(s, one);
  *how = co_await std::move(reading);
}

coro::task<void> exercise(coro::loop* l, secure_stream::options client, secure_stream::options server) {
  ends e;
  co_await meet(l, std::move(client), std::move(server), &e);
  REQUIRE_MESSAGE(!e.client_error, e.client_error.message());
  REQUIRE_MESSAGE(!e.server_error, e.server_error.message());
  CHECK(e.client->encrypted());
  // Much more than the kernel holds, both ways at once: writers block in the middle of records.
  e.client->limit_unsent(16 * 1024);
  std::vector<std::uint32_t> sent(2'000'000);
  std::iota(sent.begin(), sent.end(), 1);
  std::vector<std::uint32_t> there(sent.size());
  std::vector<std::uint32_t> back(sent.size());
  coro::task_group g(*l);
  g.spawn(write_numbers(e.client.get(), &sent));
  g.spawn(read_numbers(e.server.get(), &there));
  g.spawn(write_numbers(e.server.get(), &sent));
  g.spawn(read_numbers(e.client.get(), &back));
  co_await g.join();
  CHECK(there == sent);
  CHECK(back == sent);
  // An end that closes is read as the end, not as an error.
  e.client->close();
  error_code end;
  co_await read_one(e.server.get(), &end);
  CHECK(end == errors::eof);
}

/// One case of a handshake that must fail.
struct refusal_case {
  const char* what;
  secure_stream::options client;
  secure_stream::options server;
  const char* client_hears; ///< empty: it does not matter
  const char* server_hears;
};

coro::task<void> refuse(coro::loop* l, const refusal_case* c) {
  ends e;
  co_await meet(l, c->client, c->server, &e);
  if (!e.client_error) co_await read_one(e.client.get(), &e.client_error);
  const std::string client = e.client_error.message();
  const std::string server = e.server_error.message();
  CAPTURE(c->what);
  CHECK_MESSAGE(client.contains(c->client_hears), client);
  CHECK_MESSAGE(server.contains(c->server_hears), server);
}

} // namespace

// With the handshake on a worker and on the loop.
TEST_CASE("a secured stream carries what a plain one does") {
  const ca_folder ca;
  ca.issue("server", {.common_name = "server", .names = {"localhost", "127.0.0.1"}});
  const auto client = live(ca.options("", false));
  const auto server = live(ca.options("server", true));
  running_loop l("tls");
  handshake_workers workers(1);
  for (handshake_worker* const w : {static_cast<handshake_worker*>(nullptr), &workers.next()})
    l.run(exercise(&l.get(), {.context = client, .worker = w, .host = "127.0.0.1"}, {.context = server, .worker = w}));
}

TEST_CASE("each bad certificate is refused with its reason, at both ends") {
  const ca_folder ca;
  const ca_folder stranger("another CA");
  ca.issue("server", {.common_name = "server", .names = {"localhost"}});
  ca.issue("expired", {.common_name = "x", .names = {"localhost"}, .valid = -1h, .begins_in = -2h});
  ca.issue("early", {.common_name = "x", .names = {"localhost"}, .begins_in = 1h});
  ca.issue("ann", {.common_name = "ann"});
  const identity revoked = ca.issue("revoked", {.common_name = "revoked"});
  stranger.issue("foreign", {.common_name = "x", .names = {"localhost"}});
  const std::string crl = ca.write("ca.crl", revoke(ca.authority(), revoked.certificate, "", 24h).value());

  const auto trusting = [&](const std::string& certificate) { return live(ca.options(certificate, false)); };
  const auto serving = [&](const std::string& certificate) { return live(ca.options(certificate, true)); };
  context_options strict = ca.options("server", true);
  strict.peer_certificate = demand::required;
  strict.revocations = {crl};
  strict.allowed = {"bob", "revoked"};
  const auto wants_certificate = live(strict);
  context_options foreign = stranger.options("foreign", true);
  context_options with_foreign = ca.options("", false);
  with_foreign.certificate = stranger.file("foreign.crt");
  with_foreign.key = stranger.file("foreign.key");

  const refusal_case cases[] = {
      {"expired",
       {trusting(""), nullptr, false, "localhost"},
       {serving("expired")},
       "its certificate has expired",
       "refused this end's certificate"},
      {"not yet valid",
       {trusting(""), nullptr, false, "localhost"},
       {serving("early")},
       "not valid yet",
       "refused this end's certificate"},
      {"wrong host",
       {trusting(""), nullptr, false, "db.example"},
       {serving("server")},
       "is for other names",
       "refused this end's certificate"},
      {"wrong address", {trusting(""), nullptr, false, "127.0.0.1"}, {serving("server")}, "is for other names", ""},
      {"wrong CA",
       {trusting(""), nullptr, false, "localhost"},
       {live(foreign)},
       "from a CA that is not trusted here",
       "does not trust the CA"},
      {"no certificate", {trusting("")}, {wants_certificate}, "it wants a certificate", "it has no certificate"},
      {"client of a wrong CA",
       {live(with_foreign)},
       {wants_certificate},
       "does not trust the CA",
       "from a CA that is not trusted here"},
      {"revoked client", {trusting("revoked")}, {wants_certificate}, "it was revoked", "its certificate was revoked"},
      {"a name that may not connect",
       {trusting("ann")},
       {wants_certificate},
       "",
       "none of the names in tls.client_names"},
  };
  running_loop l("tls");
  for (const refusal_case& c : cases) l.run(refuse(&l.get(), &c));
}

namespace {

coro::task<void> speak_plainly(coro::loop* l, secure_stream::options server, std::string words, std::string* answer,
                               error_code* how) {
  stream_ptr a;
  stream_ptr b;
  co_await coro::test::connect_pair(l, "", &a, &b);
  REQUIRE(a->write_some(std::as_bytes(std::span(words))));
  secure_stream s(*l, std::move(b), std::move(server));
  std::string heard(words.size(), ' ');
  auto reading = read_all(&s, std::as_writable_bytes(std::span(heard)));
  *how = co_await std::move(reading);
  if (!*how) CHECK(heard == words);
  CHECK_FALSE(s.encrypted());
  (void)s.write_some(std::as_bytes(std::span(words)));
  s.close();
  std::byte room[512];
  for (;;) {
    const auto n = a->read_some(room);
    if (n)
      answer->append(reinterpret_cast<const char*>(room), *n);
    else if (n.error() == errors::would_block)
      co_await a->readable();
    else
      break;
  }
}

} // namespace

TEST_CASE("plain bytes") {
  const ca_folder ca;
  ca.issue("server", {.common_name = "server"});
  const auto server = live(ca.options("server", true));
  running_loop l("tls");
  for (const bool http : {false, true}) {
    const std::string words = http ? "GET / HTTP/1.1\r\n\r\n" : std::string(16, '\0');
    std::string answer;
    error_code how;
    l.run(speak_plainly(&l.get(), {.context = server}, words, &answer, &how));
    CHECK(how == errc::plain_bytes);
    CHECK((answer.contains("this port expects TLS")) == http);
    answer.clear();
    l.run(speak_plainly(&l.get(), {.context = server, .or_plain = true}, words, &answer, &how));
    CHECK_MESSAGE(!how, how.message());
    CHECK(answer == words);
  }
}

namespace {

coro::task<void> keep(coro::loop* l, secure_stream::options client, secure_stream::options server, ends* out) {
  co_await meet(l, std::move(client), std::move(server), out);
}

coro::task<void> drop(ends* e) {
  e->client.reset();
  e->server.reset();
  co_return;
}

} // namespace

// A connection outlives a new certificate and CA, and ends when its own certificate is revoked.
TEST_CASE("new files are for new handshakes, and revocation for all") {
  const ca_folder ca;
  ca.issue("server", {.common_name = "server"});
  const identity ann = ca.issue("ann", {.common_name = "ann", .names = {"ann.example"}});
  const identity bob = ca.issue("bob", {.common_name = "bob"});
  context_options strict = ca.options("server", true);
  strict.peer_certificate = demand::required;
  strict.user = user_name::alternative_name;
  const auto server = live(strict);
  running_loop l("tls");
  ends e;
  l.run(keep(&l.get(), {.context = live(ca.options("ann", false))}, {.context = server}, &e));
  REQUIRE_MESSAGE(!e.server_error, e.server_error.message());
  REQUIRE(e.server->peer_certificate() != nullptr);
  CHECK(e.server->peer_certificate()->common_name == "ann");
  CHECK(e.server->peer_certificate()->user == "ann.example");

  const std::string first = revoke(ca.authority(), bob.certificate, "", 24h).value();
  strict.revocations = {ca.write("ca.crl", first)};
  server->replace(context::load(strict).value());
  CHECK_FALSE(e.server->revoked());
  ca.write("ca.crl", revoke(ca.authority(), ann.certificate, first, 24h).value());
  server->replace(context::load(strict).value());
  CHECK(e.server->revoked());
  l.run(drop(&e));
  l.run(keep(&l.get(), {.context = live(ca.options("bob", false))}, {.context = server}, &e));
  CHECK(e.server_error.message() == "its certificate was revoked"); // the second list has the first one's, too
  l.run(drop(&e));
}

TEST_CASE("a user's certificate names its user in both ways") {
  const ca_folder ca;
  ca.issue("server", {.common_name = "server"});
  ca.issue("ann", {.common_name = "ann@example", .is_user = true});
  running_loop l("tls");
  for (const user_name kind : {user_name::common_name, user_name::alternative_name}) {
    context_options strict = ca.options("server", true);
    strict.peer_certificate = demand::required;
    strict.user = kind;
    ends e;
    l.run(keep(&l.get(), {.context = live(ca.options("ann", false))}, {.context = live(strict)}, &e));
    REQUIRE(e.server->peer_certificate() != nullptr);
    CHECK(e.server->peer_certificate()->user == "ann@example");
    CHECK(e.server->peer_certificate()->names.empty());
    l.run(drop(&e));
  }
}

namespace {

/// Keeps the worker busy.
struct obstacle final : coro::worker::job {
  void run() override { gone.get_future().wait(); }
  void done() override { ended = true; }
  std::promise<void> gone;
  bool ended = false;
};

template <class F>
coro::task<bool> comes_true(coro::loop* l, F f) {
  for (const auto until = l->now() + 10s; !f() && l->now() < until;) co_await l->timers().sleep_for(1ms);
  co_return f();
}

coro::task<void> close_in_queue(coro::loop* l, secure_stream::options client, secure_stream::options server,
                                bool by_server) {
  handshake_worker* const worker = server.worker;
  obstacle busy;
  (void)worker->submit(busy, *l, false);
  const auto is_empty = [worker] { return worker->waiting() == 0; };
  co_await comes_true(l, is_empty);
  stream_ptr a;
  stream_ptr b;
  co_await coro::test::connect_pair(l, "", &a, &b);
  ends e{.client = std::make_unique<secure_stream>(*l, std::move(a), std::move(client)),
         .server = std::make_unique<secure_stream>(*l, std::move(b), std::move(server))};
  coro::task_group both(*l);
  both.spawn(greet(e.client.get(), &e.client_error));
  both.spawn(greet(e.server.get(), &e.server_error));
  const bool queued = co_await comes_true(l, [worker] { return worker->waiting() == 1; });
  CHECK(queued);
  (by_server ? e.server : e.client)->close();
  const bool ended = co_await comes_true(l, [&both] { return both.alive() == 0; });
  CHECK(ended);
  CHECK(is_empty());
  CHECK(e.server_error == (by_server ? error_code(errors::operation_aborted) : make_error_code(errc::ended)));
  busy.gone.set_value();
  co_await both.join();
  co_await comes_true(l, [&busy] { return busy.ended; });
}

} // namespace

TEST_CASE("a connection that either end closes leaves the worker's queue") {
  const ca_folder ca;
  ca.issue("server", {.common_name = "server"});
  running_loop l("tls");
  handshake_workers workers(1);
  for (const bool by_server : {true, false})
    l.run(close_in_queue(&l.get(), {.context = live(ca.options("", false))},
                         {.context = live(ca.options("server", true)), .worker = &workers.next()}, by_server));
}

} // namespace quorumd::tls::test
