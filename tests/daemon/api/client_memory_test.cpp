#include "tests/daemon/api/port_client.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace client_memory_test {

using namespace quorumd;
using namespace quorumd::testing;
using namespace std::chrono_literals;

// The memory that clients take: for requests under way, and for replies that they do not read.

// Four clients pipeline four thousand reads of 0.75 MB each and read nothing. Each holds its share and at most one
// reply more. Meanwhile another client is served. When they leave, the rest of their requests is dropped.
TEST_CASE("clients that never read hold no more than they may") {
  constexpr std::size_t queue = std::size_t{4} << 20;
  constexpr std::size_t reply = std::size_t{768} * 1024;
  for (const std::size_t loops : {1U, 2U}) {
    node_rig rig(with(loops, {.queue_bytes_max = queue}));
    REQUIRE(served(rig.call(kv::command(kv::put{.key = "big", .value = std::string(reply, 'v')}))));
    wire::byte_buffer out;
    for (std::uint64_t id = 1; id <= 4000; ++id) get(out, id, "big");
    {
      std::vector<std::unique_ptr<raw_connection>> deaf;
      for (int i = 0; i < 4; ++i) {
        deaf.push_back(std::make_unique<raw_connection>(at(rig), 4096));
        deaf.back()->send(std::string_view(reinterpret_cast<const char*>(out.bytes().data()), out.size()), 1s);
      }
      const auto waits_for_room = [&] { return rig.held_bytes() >= 4 * queue / 2; };
      CHECK(comes_true(waits_for_room));
      const auto until = std::chrono::steady_clock::now() + 300ms;
      while (std::chrono::steady_clock::now() < until) {
        REQUIRE(served(rig.call(client::range_read{.request = {.key = "small"}, .serializable = false})));
        CHECK(rig.held_bytes() <= 4 * (queue + reply + reply));
      }
      CHECK(rig.slow_clients() == 0);
      CHECK(rig.connections() == 5);
    }
    CHECK(comes_true([&] { return rig.connections() == 1; }));
    CHECK(rig.held_bytes() == 0);
  }
}

// There was never room for all replies, but a client that pauses and then reads gets each of them.
TEST_CASE("replies go on when there is room again") {
  for (const std::size_t loops : {1U, 2U}) {
    node_rig rig(with(loops, {.queue_bytes_max = std::size_t{1} << 20}));
    REQUIRE(served(rig.call(kv::command(kv::put{.key = "big", .value = std::string(256 * 1024, 'v')}))));
    wire::byte_buffer out;
    for (std::uint64_t id = 1; id <= 200; ++id) get(out, id, "big");
    raw_connection c(at(rig), 4096);
    REQUIRE(c.send(out));
    for (const auto& [id, code] : replies(c, 200)) CHECK(code == request_errc::none);
  }
}

// Requests that wait for the disk hold memory too. Beyond the limit the node reads nothing more from their client, and
// continues when they are done.
TEST_CASE("requests under way hold no more than they may") {
  constexpr std::size_t queue = std::size_t{2} << 20;
  constexpr std::size_t value = std::size_t{64} * 1024;
  node_rig rig(with(2, {.queue_bytes_max = queue}));
  REQUIRE(served(rig.call(client::health_request{})));
  rig.hold_disk();
  raw_connection c(at(rig));
  wire::byte_buffer out;
  for (std::uint64_t id = 1; id <= 200; ++id) put(out, id, "key", std::string(value, 'v'));
  const std::string all(reinterpret_cast<const char*>(out.bytes().data()), out.size());
  std::thread sends([&] { CHECK(c.send(all, 20s)); });
  CHECK(comes_true([&] { return rig.held_bytes() >= queue / 2; }));
  std::this_thread::sleep_for(100ms);
  CHECK(rig.held_bytes() <= queue / 2 + 2 * value);
  rig.release_disk();
  for (const auto& [id, code] : replies(c, 200)) CHECK(code == request_errc::none);
  sends.join();
  CHECK(comes_true([&] { return rig.held_bytes() == 0; }));
}

// Requests of other clients wait for the disk and hold all memory. Health, status and reads with small replies are
// answered all the same.
TEST_CASE("requests that wait do not block health, status and small reads") {
  for (const bool by_number : {false, true}) {
    node_rig rig({.loops = 2,
                  .clients = {.session = {.queue_bytes_max = std::size_t{8} << 20},
                              .inflight_max = by_number ? std::size_t{20} : std::size_t{65'536},
                              .queues_bytes_max = std::size_t{6} << 20}});
    REQUIRE(served(rig.call(kv::command(kv::put{.key = "key", .value = "value"}))));
    REQUIRE(served(rig.call(client::health_request{}))); // the member is ready
    rig.hold_disk();
    std::vector<std::unique_ptr<raw_connection>> others;
    wire::byte_buffer out;
    // Each of the eight connections sends more requests than the node admits, so each has some refused.
    const std::uint64_t requests = by_number ? 40 : 20;
    for (std::uint64_t id = 1; id <= requests; ++id) put(out, id, "key", std::string(by_number ? 100 : 200'000, 'v'));
    const std::string all(reinterpret_cast<const char*>(out.bytes().data()), out.size());
    std::vector<std::thread> sending;
    // With so many connections, none of them stops before the memory is nearly used up.
    for (int i = 0; i < 8; ++i) {
      others.push_back(std::make_unique<raw_connection>(at(rig)));
      sending.emplace_back([&c = *others.back(), &all] { (void)c.send(all, 20s); });
    }
    if (by_number) {
      const auto refused = others.back()->receive(10s);
      REQUIRE(refused.has_value());
      REQUIRE(code_of(*refused) == request_errc::overloaded);
    } else {
      REQUIRE(comes_true([&] { return rig.held_bytes() >= 2'800'000; }));
    }
    raw_connection probe(at(rig));
    wire::byte_buffer questions;
    client::encode_request(questions, 1, 5s, client::health_request{});
    client::encode_request(questions, 2, 5s, client::status_request{.all = true});
    if (!by_number)
      client::encode_request(questions, 3, 5s, client::range_read{.request = {.key = "key"}, .serializable = true});
    REQUIRE(probe.send(questions));
    for (const auto& [id, code] : replies(probe, by_number ? 2 : 3)) CHECK(code == request_errc::none);
    rig.release_disk();
    for (std::thread& t : sending) t.join();
  }
}

// An incomplete large request holds memory. Its client is closed if it does not continue while others need that memory.
TEST_CASE("a large request that stays incomplete") {
  node_rig rig({.loops = 1, .clients = {.queues_bytes_max = std::size_t{6} << 20}});
  wire::byte_buffer whole;
  put(whole, 1, "key", std::string(1'400'000, 'v'));
  const std::string begun(reinterpret_cast<const char*>(whole.bytes().data()), 100);
  std::vector<std::unique_ptr<raw_connection>> hung;
  for (int i = 0; i < 3; ++i) {
    hung.push_back(std::make_unique<raw_connection>(at(rig)));
    wire::byte_buffer hello;
    client::encode_request(hello, 1, 5s, client::client_hello{.software = "hung"});
    REQUIRE(hung.back()->send(hello));
    REQUIRE(hung.back()->receive(10s).has_value());
    REQUIRE(hung.back()->send(begun));
  }
  REQUIRE(comes_true([&] { return rig.held_bytes() >= 2'000'000; }));
  raw_connection honest(at(rig));
  REQUIRE(honest.send(whole));
  CHECK(replies(honest, 1).at(1) == request_errc::none);
}

// Here the node itself does not read on, because an earlier request holds all memory. The client stays connected.
TEST_CASE("a large request that waits for the memory of the one before it") {
  node_rig rig({.loops = 1, .clients = {.queues_bytes_max = std::size_t{4} << 20}});
  REQUIRE(served(rig.call(kv::command(kv::put{.key = "key", .value = "value"}))));
  rig.hold_disk();
  wire::byte_buffer out;
  put(out, 1, "key", std::string(600'000, 'v'));
  put(out, 2, "key", std::string(1'400'000, 'v'));
  raw_connection c(at(rig));
  REQUIRE(c.send(out));
  REQUIRE(comes_true([&] { return rig.held_bytes() >= 1'900'000; }));
  std::this_thread::sleep_for(1500ms); // longer than the node waits for a client that pauses
  rig.release_disk();
  for (const auto& [id, code] : replies(c, 2)) CHECK(code == request_errc::none);
}

TEST_CASE("a large request leaves the memory to one that has waited longer") {
  node_rig rig({.loops = 1, .clients = {.queues_bytes_max = std::size_t{4} << 20}});
  REQUIRE(served(rig.call(kv::command(kv::put{.key = "key", .value = "value"}))));
  rig.hold_disk();
  wire::byte_buffer out;
  put(out, 1, "key", std::string(1'000'000, 'v'));
  raw_connection first(at(rig));
  REQUIRE(first.send(out));
  REQUIRE(comes_true([&] { return rig.held_bytes() >= 1'000'000; }));
  std::vector<std::unique_ptr<raw_connection>> waiting;
  for (const std::size_t bytes : {1'400'000U, 500'000U}) {
    out.clear();
    client::encode_request(out, 1, 5s, client::client_hello{.software = "test"});
    put(out, 2, "key", std::string(bytes, 'v'));
    waiting.push_back(std::make_unique<raw_connection>(at(rig)));
    REQUIRE(waiting.back()->send(std::string_view(reinterpret_cast<const char*>(out.bytes().data()), 1000)));
    REQUIRE(waiting.back()->receive(10s).has_value());
    REQUIRE(served(rig.call(client::range_read{.request = {.key = "small"}, .serializable = true})));
  }
  CHECK(rig.held_bytes() < 1'500'000);
  rig.release_disk();
  CHECK(comes_true([&] { return rig.held_bytes() >= 1'900'000; }));
}

// When all clients together hold nearly all memory, those that read nothing are closed. The others continue.
TEST_CASE("clients that read nothing are closed when memory is short") {
  node_rig rig(
      {.loops = 2,
       .clients = {.session = {.queue_bytes_max = std::size_t{4} << 20}, .queues_bytes_max = std::size_t{6} << 20}});
  REQUIRE(served(rig.call(kv::command(kv::put{.key = "big", .value = std::string(512 * 1024, 'v')}))));
  wire::byte_buffer out;
  for (std::uint64_t id = 1; id <= 20; ++id) get(out, id, "big");
  std::vector<std::unique_ptr<raw_connection>> deaf;
  for (int i = 0; i < 12; ++i) {
    deaf.push_back(std::make_unique<raw_connection>(at(rig), 4096));
    REQUIRE(deaf.back()->send(out));
  }
  CHECK(comes_true([&] { return rig.slow_clients() >= 1; }));
  REQUIRE(served(rig.call(client::range_read{.request = {.key = "big"}, .serializable = false})));
}

// A slow reader pipelines a hundred transactions that answer with half a megabyte each. Only as many are applied as
// there is room for replies, and each is answered.
TEST_CASE("transactions with large results wait for room") {
  constexpr std::size_t queue = std::size_t{4} << 20;
  node_rig rig(with(2, {.queue_bytes_max = queue}));
  REQUIRE(served(rig.call(kv::command(kv::put{.key = "big", .value = std::string(512 * 1024, 'v')}))));
  kv::txn t;
  t.success = {kv::operation{kv::put{.key = "count", .value = "1"}}, kv::operation{kv::range_request{.key = "big"}}};
  wire::byte_buffer out;
  for (std::uint64_t id = 1; id <= 100; ++id) client::encode_request(out, id, 20s, kv::command(t));
  raw_connection c(at(rig), 4096);
  REQUIRE(c.send(out));
  CHECK(comes_true([&] { return rig.held_bytes() >= queue / 2; }));
  std::this_thread::sleep_for(200ms);
  CHECK(rig.held_bytes() <= queue);
  for (const auto& [id, code] : replies(c, 100)) CHECK(code == request_errc::none);
  CHECK(rig.slow_clients() == 0);
}

} // namespace client_memory_test
