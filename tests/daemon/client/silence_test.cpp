#include "tests/daemon/client/scripts.hpp"

#include <doctest/doctest.h>

#include <map>

// The client with servers that are silent, or that report late that they find no leader.
namespace quorumd::tests {
namespace {

using namespace std::chrono_literals;

/// Waits as long as the client allows for a leader, then reports that there is none.
coro::task<void> finds_no_leader(script_connection* c, script_server*) {
  co_await c->greet();
  for (;;) {
    const request r = co_await c->read();
    if (r.what.id == 0) co_return;
    const auto& limits = r.what.limits;
    const coro::duration wait = limits.leader_wait.count() != 0 ? limits.leader_wait : limits.remaining;
    co_await c->loop.timers().sleep_for(wait);
    c->refuse(r.what.id, request_errc::no_quorum);
    co_await c->send();
  }
}

coro::task<void> refuses_one_and_falls_silent(script_connection* c, script_server*) {
  co_await c->greet();
  const request r = co_await c->read();
  c->refuse(r.what.id, request_errc::no_quorum);
  co_await c->send();
  for (;;) {
    const request next = co_await c->read();
    if (next.what.id == 0) co_return;
  }
}

coro::task<void> does_not_know_and_then_refuses(script_connection* c, script_server*) {
  co_await c->greet();
  for (int i = 0;; ++i) {
    const request r = co_await c->read();
    if (r.what.id == 0) co_return;
    c->refuse(r.what.id, i == 0 ? request_errc::unknown : request_errc::no_quorum);
    co_await c->send();
  }
}

/// Like a stopped process: the kernel accepts the connection.
coro::task<void> is_frozen(script_connection* c, script_server*) {
  constexpr coro::duration for_ever = 1h;
  co_await c->loop.timers().sleep_for(for_ever);
}

coro::task<void> freezes_after_the_hello(script_connection* c, script_server* s) {
  co_await c->greet();
  co_await is_frozen(c, s);
}

/// Like a process that is stopped with a request in its socket, and continues after the client has left.
coro::task<void> wakes_late(script_connection* c, script_server* s) {
  c->heed_abort();
  co_await c->greet();
  constexpr coro::duration asleep = 1200ms;
  co_await c->loop.timers().sleep_for(asleep);
  const request r = co_await c->read();
  s->seen.push_back(r.what.id == 0 ? "nothing" : "a request");
}

coro::task<void> without_a_leader(test_loop* t) {
  script_server server(t->loop, t->network, {finds_no_leader});
  const auto client = t->connect_to({server.endpoint()});
  const auto put = co_await client->call(put_of("1"), t->in(1500ms));
  REQUIRE(put.has_error());
  CHECK(put.error().code() == request_errc::no_quorum);
  CHECK(client->counters().retries == 0);
  co_await client->stop();
  co_await server.stop();
}

coro::task<void> read_after_a_refusal(test_loop* t) {
  script_server server(t->loop, t->network, {refuses_one_and_falls_silent});
  const auto client = t->connect_to({server.endpoint()});
  const auto got = co_await client->call(get_of("1"), t->in(300ms));
  REQUIRE(got.has_error());
  CHECK(client->counters().retries == 1);
  CHECK(got.error().code() == request_errc::no_quorum);
  co_await client->stop();
  co_await server.stop();
}

coro::task<void> unknown_stays(test_loop* t) {
  script_server server(t->loop, t->network, {does_not_know_and_then_refuses});
  const auto client = t->connect_to({server.endpoint()});
  const auto put = co_await client->call(put_of("1"), t->in(300ms), client::client::repeat::idempotent);
  REQUIRE(put.has_error());
  CHECK(client->counters().retries > 1);
  CHECK(put.error().code() == request_errc::unknown);
  co_await client->stop();
  co_await server.stop();
}

coro::task<void> next_after_no_leader(test_loop* t) {
  script_server cut_off(t->loop, t->network, {finds_no_leader});
  script_server leader(t->loop, t->network, {answers});
  const auto client = t->connect_to({cut_off.endpoint(), leader.endpoint()});
  const coro::time_point before = t->loop.now();
  const auto put = co_await client->call(put_of("3"), t->in(6s));
  CHECK(revision_of(put) == 3);
  CHECK(client->endpoint() == leader.address());
  CHECK(t->loop.now() - before < 4s);
  co_await client->stop();
  co_await cut_off.stop();
  co_await leader.stop();
}

coro::task<void> answers_slowly(script_connection* c, script_server*) {
  co_await c->greet();
  for (;;) {
    const request r = co_await c->read();
    if (r.what.id == 0) co_return;
    co_await c->loop.timers().sleep_for(600ms);
    answer(c, r);
    co_await c->send();
  }
}

coro::task<void> slow_everywhere(test_loop* t) {
  script_server one(t->loop, t->network, {answers_slowly});
  script_server other(t->loop, t->network, {answers_slowly});
  client::client_options o;
  o.endpoints = {one.endpoint(), other.endpoint()};
  o.connect_timeout = 100ms; // also bounds the share of one endpoint, so that each is left after 350 ms
  client::client c(t->loop, t->network, t->entropy, std::move(o));
  const auto put = co_await c.call(put_of("3"), t->in(20s), client::client::repeat::idempotent);
  CHECK(revision_of(put) == 3);
  co_await c.stop();
  co_await one.stop();
  co_await other.stop();
}

coro::task<void> next_after_frozen(test_loop* t) {
  script_server frozen(t->loop, t->network, {is_frozen});
  script_server leader(t->loop, t->network, {answers});
  const auto client = t->connect_to({frozen.endpoint(), frozen.endpoint(), leader.endpoint()});
  const auto put = co_await client->call(put_of("3"), t->in(1500ms));
  CHECK(revision_of(put) == 3);
  CHECK(client->endpoint() == leader.address());
  co_await client->stop();
  co_await frozen.stop();
  co_await leader.stop();
}

coro::task<void> freezes_on_the_way(test_loop* t) {
  script_server frozen(t->loop, t->network, {freezes_after_the_hello});
  script_server leader(t->loop, t->network, {answers});
  const std::vector<client::client_endpoint> both{frozen.endpoint(), leader.endpoint()};

  const auto reader = t->connect_to(both);
  const auto got = co_await reader->call(get_of("k"), t->in(1500ms));
  CHECK_MESSAGE(got.has_value(), (got.has_error() ? got.error().message() : ""));
  CHECK(reader->endpoint() == leader.address());
  CHECK(reader->counters().repeats == 0);
  co_await reader->stop();

  const auto importer = t->connect_to(both);
  const auto again = co_await importer->call(put_of("4"), t->in(1500ms), client::client::repeat::idempotent);
  CHECK(revision_of(again) == 4);
  CHECK(importer->counters().repeats == 1);
  co_await importer->stop();

  const auto writer = t->connect_to(both);
  const auto put = co_await writer->call(put_of("5"), t->in(900ms));
  REQUIRE(put.has_error());
  CHECK(put.error().code() == request_errc::unknown);
  co_await writer->stop();

  co_await frozen.stop();
  co_await leader.stop();
}

coro::task<void> nothing_is_left_behind(test_loop* t) {
  script_server late(t->loop, t->network, {wakes_late});
  script_server leader(t->loop, t->network, {answers});
  const auto client = t->connect_to({late.endpoint(), leader.endpoint()});
  const auto put = co_await client->call(put_of("4"), t->in(1000ms), client::client::repeat::idempotent);
  CHECK(revision_of(put) == 4);
  const auto next = co_await client->call(put_of("5"), t->in(1000ms), client::client::repeat::idempotent);
  CHECK(revision_of(next) == 5);
  constexpr coro::duration pause = 10ms;
  while (late.seen.empty()) co_await t->loop.timers().sleep_for(pause);
  CHECK(late.seen.front() == "nothing");
  co_await client->stop();
  co_await late.stop();
  co_await leader.stop();
}

coro::task<void> put_large(client::client* c, std::uint64_t number, const std::string* v, coro::time_point deadline,
                           std::map<std::uint64_t, client::call_result>* out) {
  const std::string key = std::to_string(number);
  client::call_result r = co_await c->call(put_of(key, *v), deadline);
  out->emplace(number, std::move(r));
}

coro::task<void> never_written(test_loop* t) {
  script_server frozen(t->loop, t->network, {freezes_after_the_hello, answers});
  const auto client = t->connect_to({frozen.endpoint()});
  constexpr std::uint64_t count = 64;
  const std::string value(1024 * 1024, 'x');
  std::map<std::uint64_t, client::call_result> results;
  coro::task_group callers(t->loop);
  // All calls have the same deadline. Otherwise the first one to expire would break the connection of the others.
  const coro::time_point deadline = t->in(500ms);
  for (std::uint64_t i = 1; i <= count; ++i) callers.spawn(put_large(client.get(), i, &value, deadline, &results));
  co_await callers.join();
  REQUIRE(results.size() == count);
  std::size_t unknown = 0;
  for (const auto& [number, r] : results) {
    REQUIRE(r.has_error());
    if (r.error().code() == request_errc::unknown)
      ++unknown;
    else
      CHECK(r.error().code() == request_errc::timeout);
  }
  CHECK(unknown < count / 2); // the kernel cannot buffer 32 MiB
  CHECK(results.at(count).error().code() == request_errc::timeout);
  // Puts that were withdrawn are never sent. The connection with a partial request is closed.
  const auto put = co_await client->call(put_of("7"), t->in(5s));
  CHECK(revision_of(put) == 7);
  co_await client->stop();
  co_await frozen.stop();
}

/// Answers its first request only after a repeated hello.
coro::task<void> is_slow_but_awake(script_connection* c, script_server* s) {
  co_await c->greet();
  const request r = co_await c->read();
  co_await c->greet();
  answer(c, r);
  co_await c->send();
  co_await is_frozen(c, s);
}

coro::task<void> behind_one_address(test_loop* t) {
  script_server all(t->loop, t->network, {freezes_after_the_hello, finds_no_leader, is_slow_but_awake});
  client::client c(t->loop, t->network, t->entropy,
                   {.endpoints = {all.endpoint()}, .patient = true, .lasting = true, .connect_timeout = 200ms});
  const auto put = co_await c.call(put_of("3"), t->in(20s), client::client::repeat::idempotent);
  CHECK(revision_of(put) == 3);
  co_await c.stop();
  co_await all.stop();
}

coro::task<void> behind_one_name(test_loop* t) {
  script_server awake(t->loop, t->network, {answers});
  const std::uint16_t port = awake.endpoint().tcp.port;
  const auto frozen = t->network.listen(t->loop, {"127.0.0.2", port});
  REQUIRE(frozen.has_value());
  t->network.names().replace_resolver([](const std::string&) {
    using boost::asio::ip::make_address;
    return coro::name_lookups::outcome{.error = {}, .found = {make_address("127.0.0.2"), make_address("127.0.0.1")}};
  });
  t->network.names().vary_order();
  client::client c(t->loop, t->network, t->entropy,
                   {.endpoints = {{{"members.test", port}, {}}}, .patient = true, .connect_timeout = 200ms});
  const auto put = co_await c.call(put_of("3"), t->in(20s));
  CHECK(revision_of(put) == 3);
  co_await c.stop();
  co_await awake.stop();
}

} // namespace

TEST_CASE("a client gets past the frozen first address of a name") {
  on_a_loop(behind_one_name);
}

TEST_CASE("behind one address, a lasting client leaves frozen and cut-off members, and waits for a slow one") {
  on_a_loop(behind_one_address);
}

// A server without a quorum answers at the end of its time. The client reports that answer. It does not repeat the
// request in the few milliseconds that are left, because its outcome could become unknown.
TEST_CASE("no quorum is the answer to a put that was never proposed") {
  on_a_loop(without_a_leader);
}

// A read is refused. The repeated read gets no answer. The client reports the refusal, not the silence.
TEST_CASE("a later silence does not hide why a read was refused") {
  on_a_loop(read_after_a_refusal);
}

// The first attempt of an idempotent put is unknown, and later ones are refused. The put stays unknown.
TEST_CASE("a later refusal does not hide that a put may have been applied") {
  on_a_loop(unknown_stays);
}

// The first endpoint finds no leader. After its share of the time, the client asks the second one.
TEST_CASE("an endpoint without a leader costs its share of the time") {
  on_a_loop(next_after_no_leader);
}

// Two endpoints accept the connection and are silent, like stopped processes. The third one answers before the
// deadline.
TEST_CASE("an endpoint that does not say hello is left for the next") {
  on_a_loop(next_after_frozen);
}

// The first endpoint freezes during a request. The client sends a read and an idempotent put to the second one. A put
// that must not be repeated is unknown.
TEST_CASE("an endpoint that falls silent is left for the next") {
  on_a_loop(freezes_on_the_way);
}

// The first endpoint sleeps with a put in its socket. The second one acknowledges the put. When the first one wakes,
// the client has withdrawn the request, and the answer says that the put was repeated.
TEST_CASE("a silent endpoint does not get requests that the client has withdrawn") {
  on_a_loop(nothing_is_left_behind);
}

// The server stops reading. Puts that were not written at all certainly have no effect, now or later.
TEST_CASE("a request that was never written is not unknown") {
  on_a_loop(never_written);
}

TEST_CASE("a client waits longer for servers that are all slow") {
  on_a_loop(slow_everywhere);
}

} // namespace quorumd::tests
