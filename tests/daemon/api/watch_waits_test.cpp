#include "tests/cluster/raw_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>

namespace watch_waits_test {

using namespace quorumd;
using namespace quorumd::testing;

// Requests that wait for changes of keys.
namespace {

void put_now(node_rig& rig, const std::string& key, const std::string& value) {
  REQUIRE(rig.call(kv::command(kv::put{.key = key, .value = value})).has_value());
}

std::string text(const client::client_reply& r) {
  if (const auto* e = std::get_if<client::client_error>(&r.body))
    return "error " + std::to_string(static_cast<int>(e->code)) + " " + std::to_string(e->store.bound().value());
  const auto& w = std::get<client::watch_reply>(r.body);
  std::string out;
  for (const kv::event& e : w.events) {
    out += (e.deletion() ? "-" : "") + std::string(e.kv.key) + "@" + std::to_string(e.kv.mod_revision.value());
    if (e.prev) out += "(" + std::string(e.prev->value) + ")";
    out += " ";
  }
  return out + "| " + std::to_string(w.next.at.value()) + (w.next.sub != 0 ? "+" + std::to_string(w.next.sub) : "");
}

std::string text(const client::call_result& r) {
  REQUIRE(r.has_value());
  return text(r->reply);
}

client::watch_request from(std::uint64_t revision_number, std::chrono::milliseconds wait = 20s) {
  return {.key = "a",
          .range_end = "z",
          .start = {revision(revision_number)},
          .no_put = false,
          .no_delete = false,
          .prev_kv = true,
          .wait = wait};
}

void ask(raw_connection& c, std::uint64_t id, const client::watch_request& w) {
  wire::byte_buffer out;
  client::encode_request(out, id, 30s, w);
  REQUIRE(c.send(out));
}

} // namespace

TEST_CASE("a wait for changes: from a past revision, the present and the future, and without a change") {
  for (const std::size_t loops : {1U, 2U}) {
    node_rig rig(with(loops));
    REQUIRE(served(rig.call(client::health_request{})));
    CHECK(text(rig.call(from(0))) == "| 2");
    put_now(rig, "k", "1");
    put_now(rig, "k", "2");
    CHECK(text(rig.call(from(2))) == "k@2 k@3(1) | 4");
    CHECK(text(rig.call(from(4, 50ms))) == "| 4");
    put_now(rig, "other", "x");
    put_now(rig, "~", "beyond the range");
    CHECK(text(rig.call(from(5, 50ms))) == "| 6");

    raw_connection c(at(rig));
    ask(c, 7, from(6));
    ask(c, 8, from(7)); // after the next change
    CHECK(!c.receive(200ms));
    put_now(rig, "k", "3");
    const auto came = c.receive(10s);
    REQUIRE(came.has_value());
    CHECK(came->id == 7);
    CHECK(text(*came) == "k@6(2) | 7");
    REQUIRE(rig.call(kv::command(kv::delete_range{.key = "k", .range_end = {}})).has_value());
    CHECK(text(*c.receive(10s)) == "-k@7(3) | 8");
  }
}

TEST_CASE("a wait for changes that are compacted") {
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  for (int i = 0; i < 5; ++i) put_now(rig, "k", "v");
  REQUIRE(rig.call(kv::command(kv::compact{revision(4)})).has_value());
  const auto gone = rig.call(from(3));
  REQUIRE(gone.has_error());
  CHECK(gone.error().store() == kv::error(kv::errc::compacted, revision(4)));
  CHECK(text(rig.call(from(4))) == "k@4 k@5(v) k@6(v) | 7"); // the replaced version is compacted
  auto nothing = from(4);
  nothing.range_end = "A";
  CHECK(rig.call(nothing).error().store().code() == kv::errc::range_empty);
}

// A revision is larger than one answer. Its parts come one after the other, each once.
TEST_CASE("a wait for a large revision") {
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  const std::string large(400'000, 'v');
  for (int i = 0; i < 6; ++i) put_now(rig, "k" + std::to_string(i), large);
  REQUIRE(rig.call(kv::command(kv::delete_range{.key = "k", .range_end = "l"})).has_value());
  std::string seen;
  client::watch_request w = from(8);
  while (w.start.at == revision(8)) {
    const auto r = rig.call(w);
    REQUIRE(r.has_value());
    const auto& part = std::get<client::watch_reply>(r->reply.body);
    CHECK(part.events.size() < 6);
    for (const kv::event& e : part.events) seen += e.kv.key;
    w.start = part.next;
  }
  CHECK(seen == "k0k1k2k3k4k5");
}

TEST_CASE("waiting clients that leave or fall silent free all memory") {
  node_rig rig(with(2));
  REQUIRE(served(rig.call(client::health_request{})));
  const std::size_t before = rig.connections();
  for (int round = 0; round < 20; ++round) {
    raw_connection c(at(rig));
    for (std::uint64_t id = 1; id <= 50; ++id) ask(c, id, from(100, 60s));
    if (round % 2 == 0) put_now(rig, "k", "v");
  }
  CHECK(comes_true([&] { return rig.connections() == before; }));
  raw_connection c(at(rig));
  ask(c, 1, from(1000, 60s));
  CHECK(!c.receive(100ms));
  rig.stop_reading();
  CHECK(text(*c.receive(10s)) == "| 1000");
  rig.stop_node(5s);
  rig.stop_clients(5s);
}

TEST_CASE("a watch counts between two of its requests, but not for long after its last one") {
  kv::store store({});
  kv::watch_hub hub(store, {});
  node::watches all(hub);
  const coro::time_point begin{1h};
  for (int i = 0; i < 3; ++i) all.note_departure(begin);
  for (auto now = begin; now < begin + 2s; now += 100ms) { // one of them keeps returning
    CHECK(all.count(now) == (now < begin + 1s ? 3 : 1));
    all.note_arrival();
    all.note_departure(now);
  }
}

// The ranges that hold the key, and where their clients are. Another key's watches do not count.
TEST_CASE("the watches of a key") {
  node_rig rig(with(2));
  REQUIRE(served(rig.call(client::health_request{})));
  const auto watched = [&](std::string_view key) {
    const auto r = rig.call(client::watchers_request{std::string(key)});
    REQUIRE(r.has_value());
    std::string out;
    for (const kv::watched_range& w : std::get<client::watchers_reply>(r->reply.body).ranges) {
      out += std::string(w.key) + ".." + std::string(w.range_end) + " x" + std::to_string(w.watches);
      CHECK(w.clients.size() == 1); // one connection
      for (const std::string_view name : w.clients) CHECK(name.starts_with("127."));
      out += "; ";
    }
    return out;
  };
  CHECK(watched("k").empty());
  {
    raw_connection c(at(rig));
    client::watch_request one = from(100, 60s);
    one.key = "k";
    one.range_end = {};
    ask(c, 1, one);
    ask(c, 2, from(100, 60s));
    ask(c, 3, from(100, 60s));
    CHECK(comes_true([&] { return watched("k") == "k.. x1; a..z x2; "; }));
    CHECK(watched("b") == "a..z x2; ");
    CHECK(watched("~").empty());
  }
  CHECK(comes_true([&] { return watched("k").empty(); }));
}

} // namespace watch_waits_test
