#include "tests/cluster/cluster.hpp"
#include "tests/support/skip.hpp"

#include <doctest/doctest.h>

#include <cstdio>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

namespace limits_test {

using namespace quorumd::testing;
using quorumd::wire::request_errc;

namespace {

quorumd::wire::byte_buffer puts(std::uint64_t count, milliseconds deadline) {
  quorumd::wire::byte_buffer out;
  for (std::uint64_t id = 1; id <= count; ++id)
    quorumd::client::encode_request(out, id, deadline,
                                    quorumd::kv::command(quorumd::kv::put{.key = "key", .value = "v"}));
  return out;
}

request_errc code_of(const quorumd::client::client_reply& r) {
  const auto* e = std::get_if<quorumd::client::client_error>(&r.body);
  return e == nullptr ? request_errc::none : e->code;
}

std::uint64_t resident_bytes(pid_t pid) {
  std::ifstream statm("/proc/" + std::to_string(pid) + "/statm");
  std::uint64_t pages = 0;
  statm >> pages >> pages;
  return pages * 4096;
}

/// Whether a socket of this machine has a connection to this port.
bool established_with(std::uint16_t remote_port) {
  std::ifstream table("/proc/net/tcp");
  char wanted[16];
  std::snprintf(wanted, sizeof wanted, ":%04X", remote_port);
  std::string number;
  std::string local;
  std::string remote;
  std::string state;
  for (std::string line; std::getline(table, line);) {
    std::istringstream words(line);
    words >> number >> local >> remote >> state;
    if (state == "01" && remote.ends_with(wanted)) return true;
  }
  return false;
}

} // namespace

// Above limits.inflight_requests_max, a request is refused as `overloaded` at once, while earlier ones wait for a
// majority.
TEST_CASE("a full queue answers overloaded at once") {
  cluster c("limits_queue",
            {.nodes = 3, .set = {"limits.inflight_requests_max=8", "limits.inflight_per_client_max=8"}});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  c.pause((leader + 1) % c.size());
  c.pause((leader + 2) % c.size());
  raw_connection client(c.client_place(leader));
  REQUIRE(client.send(puts(20, seconds(3))));
  std::size_t overloaded = 0;
  for (int i = 0; i < 12; ++i) { // the refusals overtake the eight puts that wait
    const auto reply = client.receive(seconds(20));
    REQUIRE(reply.has_value());
    if (code_of(*reply) == request_errc::overloaded) ++overloaded;
  }
  REQUIRE(overloaded == 12);
  for (int i = 0; i < 8; ++i) {
    const auto reply = client.receive(seconds(6));
    REQUIRE(reply.has_value());
    REQUIRE(code_of(*reply) != request_errc::none);
    REQUIRE(code_of(*reply) != request_errc::overloaded);
  }
  c.resume((leader + 1) % c.size());
  c.resume((leader + 2) % c.size());
  c.wait_all_healthy();
  REQUIRE(c.at(leader, {"put", "key", "later"}).code == 0);
  c.check_all_hold({{"key", "later"}});
}

// Clients send four thousand reads of 0.75 MB each and read no replies. The node's memory grows only up to its limit.
// It keeps the leadership, serves another client, and releases the memory when these clients are gone.
TEST_CASE("clients that never read cost little memory") {
  cluster c("limits_reader", {.nodes = 3});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  REQUIRE(c.at(leader, {"put", "large", "-"}, std::string(750000, 'x')).code == 0);
  const std::uint64_t term = c.status(leader)->term.value();
  const std::uint64_t before = resident_bytes(c.node(leader).pid());
  constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  {
    std::vector<std::unique_ptr<raw_connection>> deaf;
    quorumd::wire::byte_buffer out;
    for (std::uint64_t id = 1; id <= 4000; ++id)
      quorumd::client::encode_request(out, id, seconds(60),
                                      quorumd::client::range_read{.request = {.key = "large"}, .serializable = false});
    const std::string all(reinterpret_cast<const char*>(out.bytes().data()), out.size());
    for (int i = 0; i < 4; ++i) {
      deaf.push_back(std::make_unique<raw_connection>(c.client_place(leader), 4096));
      deaf.back()->send(all, milliseconds(500));
    }
    for (int i = 0; i < 20; ++i) {
      REQUIRE(c.at(leader, {"put", "key", "value"}).code == 0);
      const std::uint64_t now = resident_bytes(c.node(leader).pid());
      REQUIRE_MESSAGE(now < before + 4 * 24 * mib, (now / mib) << " MiB after " << (before / mib));
    }
  }
  REQUIRE(c.status(leader)->term.value() == term);
  REQUIRE(c.status(leader)->role == quorumd::raft::role::leader);
  REQUIRE(eventually([&] { return resident_bytes(c.node(leader).pid()) < before + 48 * mib; }, seconds(10)));
}

// The maximum number of clients, including the places for this machine, connect and are silent. A put succeeds after
// they are closed, and a health check almost at once.
TEST_CASE("silent connections do not block other clients") {
  cluster c("limits_silent", {.nodes = 1, .set = {"limits.clients_max=512", "limits.handshake_timeout=4s"}});
  c.start_all();
  c.wait_healthy(0);
  std::vector<std::unique_ptr<raw_connection>> silent;
  for (int i = 0; i < 512 + 32; ++i) {
    silent.push_back(std::make_unique<raw_connection>(c.client_place(0)));
    REQUIRE(silent.back()->connected());
  }
  const auto began = std::chrono::steady_clock::now();
  const command_result health = c.at(0, {"health", "--timeout", "2s"});
  REQUIRE_MESSAGE(health.code == 0, health.errors);
  REQUIRE(eventually([&] { return c.at(0, {"put", "key", "value"}).code == 0; }, seconds(15)));
  REQUIRE(std::chrono::steady_clock::now() - began > seconds(2));
  REQUIRE(c.logged(0, "limits.handshake_timeout"));
  for (auto& s : silent) REQUIRE(s->closed_within(seconds(1)));
}

// The other end disappears without a packet, like a machine without power. The node closes the connection within a
// minute. Needs the permission to end a socket in this way.
TEST_CASE("a half-open connection is given up within a minute") {
  cluster c("limits_half_open", {.nodes = 1});
  c.start_all();
  c.wait_healthy(0);
  raw_connection vanishes(c.client_place(0));
  REQUIRE(vanishes.send(puts(1, seconds(5))));
  REQUIRE(vanishes.receive(seconds(5)).has_value());
  const std::uint16_t port = vanishes.local_port();
  REQUIRE(established_with(port));
  if (!vanishes.vanish()) return skip("TCP_REPAIR is not permitted here");
  REQUIRE(established_with(port));
  REQUIRE(eventually([&] { return !established_with(port); }, seconds(60)));
}

// Above limits.clients_max, a connection gets an error and is closed. When another one ends, there is room again.
TEST_CASE("one client too many gets an error") {
  cluster c("limits_clients", {.nodes = 1, .set = {"limits.clients_max=4"}});
  const std::size_t places = 4 + 32; // some places are reserved for this machine
  c.start_all();
  c.wait_healthy(0);
  std::vector<std::unique_ptr<raw_connection>> clients;
  const auto answer = [&](raw_connection& r) {
    if (!r.connected() || !r.send(puts(1, seconds(2)))) return request_errc::internal;
    const auto reply = r.receive(seconds(3));
    return reply ? code_of(*reply) : request_errc::internal;
  };
  const auto admitted = [&] {
    clients.push_back(std::make_unique<raw_connection>(c.client_place(0)));
    if (answer(*clients.back()) == request_errc::none) return true;
    clients.pop_back();
    return false;
  };
  for (std::size_t i = 0; i < places; ++i) REQUIRE(eventually(admitted, seconds(5)));
  raw_connection late(c.client_place(0));
  REQUIRE(answer(late) == request_errc::overloaded);
  REQUIRE(late.closed_within(seconds(3)));
  REQUIRE(c.logged(0, "limits.clients_max connections are open"));
  clients.pop_back();
  REQUIRE(eventually(admitted, seconds(5)));
}

// Hundreds of clients connect and leave. They must not use the open files that the log, snapshots and streams of
// members need.
TEST_CASE("clients take no open files from the log") {
  cluster c("limits_few_files", {.nodes = 3,
                                 .set = {"storage.segment_bytes=1MiB", "storage.snapshot_every_bytes=2MiB",
                                         "limits.request_bytes_max=64KiB", "runtime.loops=1"},
                                 .files_max = 160});
  c.start_all();
  c.wait_all_healthy();
  REQUIRE(c.logged(0, "with a limit of 160 open files"));
  std::string some_segments;
  for (int i = 0; i < 60; ++i) some_segments += "key" + std::to_string(i) + "\t" + std::string(60'000, 'v') + "\n";
  std::vector<std::unique_ptr<raw_connection>> clients(300);
  for (std::size_t round = 0; round < 12; ++round) {
    for (std::size_t i = 0; i < clients.size(); ++i)
      clients[i] = std::make_unique<raw_connection>(c.client_place((i % 2 + round) % c.size()));
    // Uses the places that are reserved for this machine.
    (void)c.anywhere({"import", "-", "--timeout", "5s"}, some_segments);
    for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(c.node(i).running());
  }
  clients.clear();
  c.wait_all_healthy();
  const auto words = make_words(20'000); // fills several segments
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  c.check_all_hold(words);
  for (std::size_t i = 0; i < c.size(); ++i) REQUIRE_FALSE(c.logged(i, "Too many open files"));
}

// With 1,024 file descriptors and more clients than that allows, the nodes keep their connections, serve and recover.
TEST_CASE("a thousand file descriptors are enough") {
  cluster c("limits_files", {.nodes = 3, .set = {"limits.clients_max=100000"}, .files_max = 1024});
  c.start_all();
  c.wait_all_healthy();
  REQUIRE(c.logged(0, "limits.clients_max is 100000 and needs"));
  REQUIRE(c.logged(0, "this process may open 1024"));
  const std::size_t leader = c.wait_leader();
  const std::uint64_t term = c.status(leader)->term.value();
  {
    std::vector<std::unique_ptr<raw_connection>> many;
    for (int i = 0; i < 1000; ++i) {
      many.push_back(std::make_unique<raw_connection>(c.client_place(leader)));
      if (!many.back()->connected()) break;
    }
    REQUIRE(c.at((leader + 1) % c.size(), {"put", "key", "value"}).code == 0);
    REQUIRE(c.node(leader).running());
  }
  c.wait_healthy(leader);
  REQUIRE(c.status(leader)->term.value() == term);
  const auto words = make_words(5000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  c.check_all_hold(words);
}

// A put above limits.request_bytes_max is refused, and the message names the limit. A put within the limit works.
TEST_CASE("a value above the limit is refused") {
  cluster c("limits_value", {.nodes = 1, .set = {"limits.request_bytes_max=256KiB"}});
  c.start(0);
  c.wait_healthy(0);
  const command_result r = c.at(0, {"put", "key", "-"}, std::string(std::size_t{256} * 1024, 'x'));
  REQUIRE(r.code == 2);
  REQUIRE(r.errors.contains(c.endpoint(0)));
  REQUIRE(r.errors.contains("limits.request_bytes_max, which is 262144 bytes"));
  REQUIRE(c.at(0, {"put", "key", "-"}, std::string(std::size_t{255} * 1024, 'x')).code == 0);
}

// A hundred transactions with answers of one mebibyte go through a follower. Its stream to the leader transfers the
// results as it has room, and stays open.
TEST_CASE("large results come back through a follower") {
  cluster c("limits_forward", {.nodes = 3, .steady = true});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const std::size_t follower = (leader + 1) % c.size();
  REQUIRE(c.at(leader, {"put", "large", "-"}, std::string(1'040'000, 'x')).code == 0);
  const std::uint64_t term = c.status(leader)->term.value();
  quorumd::kv::txn t;
  t.success = {quorumd::kv::operation{quorumd::kv::put{.key = "count", .value = "1"}},
               quorumd::kv::operation{quorumd::kv::range_request{.key = "large"}}};
  quorumd::wire::byte_buffer out;
  for (std::uint64_t id = 1; id <= 100; ++id)
    quorumd::client::encode_request(out, id, seconds(30), quorumd::kv::command(t));
  raw_connection client(c.client_place(follower));
  REQUIRE(client.send(out));
  for (int i = 0; i < 100; ++i) {
    const auto reply = client.receive(seconds(30));
    REQUIRE(reply.has_value());
    REQUIRE(code_of(*reply) == request_errc::none);
  }
  REQUIRE(c.status(leader)->term.value() == term);
  for (std::size_t i = 0; i < c.size(); ++i) REQUIRE_FALSE(c.logged(i, "ended:"));

  // Both sides log why a stream ended.
  REQUIRE(c.stop((leader + 2) % c.size()) == 0);
  REQUIRE(c.logged_within(
      leader, "ended: the other end closed it: " + c.node_name((leader + 2) % c.size()) + " is stopping", seconds(5)));
}

// limits.watches_bytes_max limits watches of etcd's API. etcd.watch_progress_every sets how often an idle watch gets a
// progress message.
TEST_CASE("the configuration limits watches of etcd's API and sets their progress messages") {
  cluster c("limits_watches",
            {.nodes = 1, .set = {"limits.watches_bytes_max=1MiB", "etcd.watch_progress_every=300ms"}});
  c.start_all();
  c.wait_all_healthy();
  raw_connection client(c.client_place(0));
  REQUIRE(client.send("POST /v3/watch HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"));
  const auto create = [&](const std::string& key, const std::string& more) {
    const std::string text = R"({"create_request":{"key":")" + key + "\"" + more + "}}";
    std::ostringstream chunk;
    chunk << std::hex << text.size() << "\r\n" << text << "\r\n";
    REQUIRE(client.send(chunk.str()));
  };
  std::string said;
  create("YQ==", R"(,"progress_notify":true)");
  REQUIRE(client.says("\"created\":true", said));
  for (int times = 0; times < 3; ++times) {
    const std::size_t before = said.size();
    REQUIRE(client.says("\"result\":{\"header\":{", said, before, seconds(5))); // without events
    REQUIRE(said.find("created", before) == std::string::npos);
  }
  const std::string large(600'000, 'A'); // 450,000 bytes in base64
  create(large + "YQ==", "");
  create(large + "Yg==", "");
  REQUIRE(!said.contains("cancel_reason"));
  create(large + "Yw==", "");
  REQUIRE(client.says("as much memory as this member gives them (limits.watches_bytes_max)", said));
}

} // namespace limits_test
