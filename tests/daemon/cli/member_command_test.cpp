#include "tests/daemon/cli/run_command.hpp"

#include <doctest/doctest.h>

// `quorumd member` and `quorumd leader` with scripted servers.
namespace quorumd::tests::member_command_test {
namespace {

using namespace std::chrono_literals;
using namespace command_line;
using client::member_role;

client::members_reply members(member_role of_n4, bool led = true) {
  client::members_reply m;
  m.index = log_index(5);
  m.from_leader = true;
  m.rows.resize(2);
  m.rows[0].name = "n1";
  m.rows[0].leader = led;
  m.rows[1].name = "n4";
  m.rows[1].role = of_n4;
  return m;
}

std::string kind_of(const request& r) {
  if (const auto* c = std::get_if<client::member_change>(&r.what.body)) return client::name_of(c->action);
  if (const auto* t = std::get_if<client::leader_transfer>(&r.what.body)) return "transfer to " + t->to;
  return std::holds_alternative<client::members_request>(r.what.body) ? "list" : "something else";
}

/// The command first asks whether the node uses TLS.
coro::task<request> read_beyond_status(script_connection* c) {
  for (;;) {
    request r = co_await c->read();
    if (!std::holds_alternative<client::status_request>(r.what.body)) co_return r;
    client::encode_reply(c->out, r.what.id, client::status_reply{});
    co_await c->send();
  }
}

/// The new member is a learner in the first answer, and a voter in the second.
coro::task<void> catches_up(script_connection* c, script_server* s) {
  co_await c->greet();
  for (;;) {
    const request r = co_await read_beyond_status(c);
    if (r.what.id == 0) co_return;
    s->seen.push_back(kind_of(r));
    client::encode_reply(c->out, r.what.id, members(s->seen.size() < 3 ? member_role::learner : member_role::voter));
    co_await c->send();
  }
}

coro::task<void> never_catches_up(script_connection* c, script_server* s) {
  co_await c->greet();
  for (;;) {
    const request r = co_await read_beyond_status(c);
    if (r.what.id == 0) co_return;
    s->seen.push_back(kind_of(r));
    client::encode_reply(c->out, r.what.id, members(member_role::learner));
    co_await c->send();
  }
}

/// Answers once that n4 is a learner, then closes the connection.
coro::task<void> answers_once(script_connection* c, script_server* s) {
  co_await c->greet();
  const request r = co_await read_beyond_status(c);
  if (r.what.id == 0) co_return;
  s->seen.push_back(kind_of(r));
  client::encode_reply(c->out, r.what.id, members(member_role::learner));
  co_await c->send();
  c->close();
}

/// Has no leader at first.
coro::task<void> elects(script_connection* c, script_server* s) {
  co_await c->greet();
  for (;;) {
    const request r = co_await read_beyond_status(c);
    if (r.what.id == 0) co_return;
    s->seen.push_back(kind_of(r));
    client::encode_reply(c->out, r.what.id, members(member_role::voter, s->seen.size() > 1));
    co_await c->send();
  }
}

using seen = std::vector<std::string>;

/// GCC 14 crashes on a braced list of strings in the operand of co_await.
std::vector<std::string> line_of(const auto&... each) {
  return {std::string(each)...};
}

coro::task<void> added(test_loop* t) {
  script_server server(t->loop, t->network, {catches_up});
  const outcome o = co_await run(t, line_of("member", "add", "n4=127.0.0.1:1", "--endpoint", server.address()));
  CHECK(o.code == 0);
  CHECK(o.output == "n4 is a voter\n");
  CHECK(server.seen == seen{"add", "list", "list"});
  co_await server.stop();
}

coro::task<void> added_without_waiting(test_loop* t) {
  script_server server(t->loop, t->network, {catches_up});
  const outcome o =
      co_await run(t, line_of("member", "add", "n4=127.0.0.1:1", "--no-wait", "--endpoint", server.address()));
  CHECK(o.code == 0);
  CHECK(o.output.starts_with("name  role "));
  CHECK(server.seen == seen{"add"});
  co_await server.stop();
}

coro::task<void> out_of_time(test_loop* t) {
  script_server server(t->loop, t->network, {never_catches_up});
  const outcome o = co_await run(
      t, line_of("member", "replace", "n4", "--timeout", "700ms", "--endpoint", server.address(), "-w", "json"));
  CHECK(o.code == 2);
  CHECK(o.output.empty());
  CHECK(server.seen.size() >= 2);
  co_await server.stop();
}

coro::task<void> interrupted(test_loop* t) {
  script_server server(t->loop, t->network, {answers_once, answers_once, catches_up});
  const outcome o =
      co_await run(t, line_of("member", "add", "n4=127.0.0.1:1", "--endpoint", server.address(), "--output", "json"));
  CHECK(o.code == 0);
  CHECK(o.output.contains(R"("name":"n4","address":"","client_address":null,"role":"voter")"));
  CHECK(server.seen == seen{"add", "list", "list"});
  co_await server.stop();
}

coro::task<void> transferred(test_loop* t) {
  script_server server(t->loop, t->network, {elects});
  const outcome o = co_await run(t, line_of("leader", "transfer", "n1", "--endpoint", server.address()));
  CHECK(o.code == 0);
  CHECK(o.output == "n1\n");
  CHECK(server.seen == seen{"transfer to n1", "list"});
  co_await server.stop();
}

coro::task<void> shown(test_loop* t) {
  script_server server(t->loop, t->network, {elects});
  const outcome none = co_await run(t, line_of("leader", "--endpoint", server.address()));
  CHECK(none.code == 2);
  const outcome o = co_await run(t, line_of("leader", "show", "--endpoint", server.address()));
  CHECK(o.code == 0);
  CHECK(o.output == "n1\n");
  co_await server.stop();
}

} // namespace

// The new member catches up. The command ends and says that it is a voter.
TEST_CASE("member add waits for the voter") {
  on_a_loop(added);
}

// The command prints the members at once.
TEST_CASE("member add without waiting") {
  on_a_loop(added_without_waiting);
}

// The member does not catch up in the given time, so the command fails.
TEST_CASE("member replace with a time limit") {
  on_a_loop(out_of_time);
}

// The connection breaks while the member catches up. The wait continues, and the change is not repeated.
TEST_CASE("a wait survives its connection") {
  on_a_loop(interrupted);
}

// After a transfer, the cluster has no leader for a moment. The command waits and prints the next one.
TEST_CASE("leader transfer names the next leader") {
  on_a_loop(transferred);
}

// The command prints the leader, or says that the node knows none.
TEST_CASE("leader names the leader") {
  on_a_loop(shown);
}

} // namespace quorumd::tests::member_command_test
