#include "daemon/cli/keyspaces/keyspace_load.hpp"
#include "daemon/cli/keyspaces/keyspace_options.hpp"
#include "daemon/cli/measuring/top_frame.hpp"
#include "tests/daemon/cli/run_command.hpp"

#include <doctest/doctest.h>

// `quorumd keyspace` with scripted servers, and the keyspaces in `quorumd top`.
namespace quorumd::tests::keyspace_test {
namespace {

using namespace command_line;
using client::keyspace_action;
using words = std::vector<std::string>;

client::keyspace_row blue_row() {
  return {.record = {"blue", {.open = true, .certificates = {"old"}}}, .id = kv::keyspace_id(7), .keys = 3};
}

/// Notes each action's number. The keyspace is ready at the second `finish`.
template <bool TakesParts>
coro::task<void> has_blue(script_connection* c, script_server* s) {
  co_await c->greet();
  for (std::uint32_t parts = 0;;) {
    const request r = co_await c->read();
    if (r.what.id == 0) co_return;
    const auto& k = std::get<client::keyspace_request>(r.what.body);
    client::keyspaces_reply reply{.rows = {blue_row()}};
    client::keyspace_record& record = reply.rows[0].record;
    const std::string action = std::to_string(static_cast<int>(k.action));
    const bool is_repeated = !s->seen.empty() && s->seen.back() == action;
    if (k.action != keyspace_action::load || !is_repeated) s->seen.push_back(action);
    if (client::changes_keyspaces(k.action) && k.action != keyspace_action::reserve) CHECK(k.id == blue_row().id);
    if (k.action == keyspace_action::list) {
      reply.more = k.name.empty();
      if (k.name == "blue") record.name = "green";
    } else if (k.action == keyspace_action::update) {
      CHECK(k.before == record.settings);
      record.settings = k.settings;
    } else if (k.action == keyspace_action::load) {
      CHECK(k.part == parts++);
    } else if (k.action == keyspace_action::finish) {
      CHECK(k.part == parts);
      if (!is_repeated) record.state = client::keyspace_state::building;
    }
    if (!TakesParts && k.action == keyspace_action::load)
      c->refuse(r.what.id, request_errc::no_space, {}, "the disk is full");
    else
      client::encode_reply(c->out, r.what.id, reply);
    co_await c->send();
  }
}

coro::task<outcome> run_at(test_loop* t, script_server* s, words line) {
  s->seen.clear();
  line.insert(line.end(), {"--endpoint", s->address()});
  return run(t, std::move(line));
}

coro::task<void> manages_blue(test_loop* t) {
  script_server server(t->loop, t->network, {has_blue<true>});
  words line{"keyspace", "list"};
  outcome o = co_await run_at(t, &server, line);
  CHECK(o.output == "NAME   STATE  ADMITS     KEYS  SIZE  QUOTA   REVISION\n"
                    "blue   ready  everybody  3     0B    256MiB  0\n"
                    "green  ready  everybody  3     0B    256MiB  0\n");
  line = {"keyspace", "update", "blue", "--closed", "--remove-certificate", "old", "--certificate", "new", "-wjson"};
  o = co_await run_at(t, &server, line);
  CHECK(o.output.starts_with(R"({"name":"blue","id":7,"state":"ready","open":false,"certificates":["new"],)"));
  line = {"keyspace", "delete", "blue", "--yes"};
  o = co_await run_at(t, &server, line);
  CHECK(o.output == "Keyspace 'blue' with 3 keys was deleted\n");
  CHECK(server.seen == words{"1", "4"});
  co_await server.stop();
}

coro::task<void> refuses_mistakes(test_loop* t) {
  script_server server(t->loop, t->network, {has_blue<true>});
  const std::vector<words> lines{{"keyspace", "create", "Blue"},
                                 {"keyspace", "create", "default"},
                                 {"keyspace", "create", "blue", "--quota", "1MiB"},
                                 {"keyspace", "create", "blue", "--quota", "much"},
                                 {"keyspace", "update", "blue"},
                                 {"keyspace", "delete", "blue", "--open"},
                                 {"keyspace", "show"},
                                 {"get", "k", "--keyspace", ""},
                                 {"get", "k", "--keyspace", std::string(300, 'a')},
                                 {"link", "list", "--keyspace", "blue"},
                                 {"mirror", "--from", server.address(), "--keyspace", "blue"},
                                 {"snapshot", "restore", "none.snap", "--keyspace", "blue"}};
  for (const words& line : lines) {
    const outcome o = co_await run_at(t, &server, line);
    CHECK_MESSAGE(o.code == 64, line.back());
  }
  CHECK(server.accepted() == 0);
  co_await server.stop();
}

template <bool TakesParts>
coro::task<void> loads_blue(test_loop* t) {
  kv::store store({});
  const std::string usual(200'000, 'u');
  const std::string largest(kv::request_bytes_max - 100, 'l');
  CHECK(store.apply(log_index(1), kv::put{.key = "a", .value = usual}).has_value());
  CHECK(store.apply(log_index(2), kv::put{.key = "b", .value = largest}).has_value());
  script_server server(t->loop, t->network, {has_blue<TakesParts>});
  const auto client = t->connect_to({server.endpoint()});
  const client::client_options options;
  cli::command_context s{{t->loop, t->network, t->entropy, *client, options, long_enough}};
  auto loading = cli::load_keyspace(&s, "blue", {}, &store);
  const cli::keyspace_result row = co_await std::move(loading);
  CHECK(row.has_value() == TakesParts);
  CHECK(server.seen == (TakesParts ? words{"5", "6", "7", "7"} : words{"5", "6", "4"}));
  co_await client->stop();
  co_await server.stop();
}

} // namespace

TEST_CASE("keyspace list reads all pages, and update and delete name the keyspace that they have read") {
  on_a_loop(manages_blue);
}

TEST_CASE("a wrong keyspace, or a command that cannot select one, is refused without a connection") {
  on_a_loop(refuses_mistakes);
}

TEST_CASE("a backup with the largest value is loaded into a keyspace in parts that fit into requests") {
  on_a_loop(loads_blue<true>);
}

TEST_CASE("a keyspace is removed again if its load fails") {
  on_a_loop(loads_blue<false>);
}

TEST_CASE("a keyspace from a backup gets a quota of at least twice its data") {
  CHECK(cli::quota_for_backup(1000) == std::uint64_t{256} << 20);
  CHECK(cli::quota_for_backup((std::uint64_t{200} << 20) + 1) == std::uint64_t{401} << 20);
}

TEST_CASE("top shows the rates of keyspaces only between two answers of the same process") {
  const cli::keyspace_sight before{.rows = {blue_row()}, .total = 1, .member = "n1", .boot = boot_id(1)};
  cli::keyspace_sight after = before;
  after.at += 2s;
  after.rows[0].writes = 10;
  after.rows[0].requests = 30;
  CHECK(cli::keyspace_frame(after, before).back().starts_with("blue      5         15  "));
  after.boot = boot_id(2);
  CHECK(cli::keyspace_frame(after, before).back().starts_with("blue      -         -  "));
  CHECK(cli::keyspace_frame({}, before).empty());
}

} // namespace quorumd::tests::keyspace_test
