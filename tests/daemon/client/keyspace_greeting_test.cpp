#include "tests/daemon/client/scripts.hpp"

#include <doctest/doctest.h>

// The client selects a keyspace at a scripted server.
namespace quorumd::tests {
namespace {

coro::task<void> serves_blue(script_connection* c, script_server* s) {
  const std::string greeting = co_await c->read_bytes(9);
  CHECK(greeting == "KEYS\4blue");
  co_await answers(c, s);
}

template <request_errc Code>
coro::task<void> turns_away(script_connection* c, script_server*) {
  co_await c->read_bytes(9);
  co_await c->read();
  c->refuse(0, Code, {}, "not for you");
  co_await c->send();
}

coro::task<void> greets_each_member(test_loop* t) {
  script_server full(t->loop, t->network, {turns_away<request_errc::overloaded>});
  script_server good(t->loop, t->network, {serves_blue});
  const auto client = t->connect_to({full.endpoint(), good.endpoint()}, false, "blue");
  const auto put = co_await client->call(put_of("41"), t->in(long_enough));
  CHECK(revision_of(put) == 41);
  co_await client->stop();
  for (script_server* s : {&full, &good}) co_await s->stop();
}

template <request_errc Code>
coro::task<void> gives_up_keyspace(test_loop* t) {
  script_server first(t->loop, t->network, {turns_away<Code>});
  script_server second(t->loop, t->network, {serves_blue});
  const auto client = t->connect_to({first.endpoint(), second.endpoint()}, true, "blue");
  const auto put = co_await client->call(put_of("41"), t->in(long_enough));
  CHECK(put.error().code() == Code);
  CHECK(put.error().message().ends_with("not for you"));
  CHECK(second.accepted() == 0);
  co_await client->stop();
  for (script_server* s : {&first, &second}) co_await s->stop();
}

coro::task<void> selects_default(test_loop* t) {
  script_server server(t->loop, t->network, {answers});
  const auto client = t->connect_to({server.endpoint()}, false, "default");
  const auto put = co_await client->call(put_of("41"), t->in(long_enough));
  CHECK(revision_of(put) == 41);
  co_await client->stop();
  co_await server.stop();
}

} // namespace

TEST_CASE("a client names its keyspace on each connection, and passes over full members") {
  on_a_loop(greets_each_member);
}

TEST_CASE("even a patient client gives up when a member refuses its keyspace") {
  on_a_loop(gives_up_keyspace<request_errc::refused>);
  on_a_loop(gives_up_keyspace<request_errc::denied>);
}

TEST_CASE("a client of the keyspace default sends no greeting") {
  on_a_loop(selects_default);
}

} // namespace quorumd::tests
