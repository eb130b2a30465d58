#include "tests/cluster/raw_client.hpp"
#include "tests/daemon/api/etcd/watch_rig.hpp"

#include "lock.pb.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <vector>

namespace watch_memory_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// One event for many clients, which together need more than the memory for replies.
namespace {

constexpr std::size_t replies_max = std::size_t{2} << 20;
constexpr std::size_t event_bytes = 400'000;
constexpr std::size_t watchers = 24;

node_rig::options short_of_memory(std::size_t loops) {
  return {.loops = loops, .clients = {.queues_bytes_max = 2 * replies_max}};
}

/// Clients that take all memory for replies, and read nothing.
std::deque<grpc_client> hoarders(watch_rig& w) {
  w.put("large", std::string(2 * event_bytes, 'v'));
  pb::RangeRequest get;
  get.set_key("large");
  std::deque<grpc_client> all;
  for (int i = 0; i < 3; ++i) all.emplace_back(at(w.rig), 0).begin("/etcdserverpb.KV/Range", grpc_client::framed(get));
  REQUIRE(comes_true([&] {
    for (grpc_client& c : all) c.turn(0ms);
    return w.rig.held_bytes() > replies_max;
  }));
  return all;
}

void grant(watch_rig& w, std::int64_t id) {
  pb::LeaseGrantRequest r;
  r.set_id(id);
  r.set_ttl(600);
  REQUIRE(w.writer.call("/etcdserverpb.Lease/LeaseGrant", r).ok());
}

} // namespace

TEST_CASE("watch: clients that grant no window keep to the memory of all, and are closed") {
  for (const std::int64_t start : {0, 2}) { // in step, and catching up
    watch_rig w(short_of_memory(2));
    const auto put = [&w] { w.put("k", std::string(event_bytes, 'v')); };
    if (start != 0) put();
    std::vector<std::unique_ptr<grpc_client>> deaf;
    for (std::size_t i = 0; i < watchers; ++i) {
      grpc_client& c = *deaf.emplace_back(std::make_unique<grpc_client>(at(w.rig), 0));
      c.say(c.begin(watch_path, {}, {}, false), create("k", {}, start));
      for (int turn = 0; turn < 3; ++turn) c.turn(2ms);
    }
    if (start == 0) put();
    std::size_t most = 0;
    CHECK(comes_true([&] {
      most = std::max(most, w.rig.held_bytes());
      for (const auto& c : deaf) c->turn(0ms);
      return w.rig.slow_clients() != 0;
    }));
    CHECK(most < replies_max + 3 * event_bytes);
  }
}

TEST_CASE("watch: an event that does not fit for all reaches each client that reads") {
  for (const std::size_t loops : {1U, 2U}) {
    watch_rig w(short_of_memory(loops));
    std::vector<std::unique_ptr<grpc_client>> of_etcd;
    std::vector<std::unique_ptr<raw_connection>> native;
    wire::byte_buffer wait;
    client::encode_request(wait, 1, 60s, client::watch_request{.key = "k", .start = {revision(2)}, .wait = 60s});
    for (std::size_t i = 0; i < watchers; ++i) {
      grpc_client& c = *of_etcd.emplace_back(std::make_unique<grpc_client>(at(w.rig)));
      c.say(c.begin(watch_path, {}, {}, false), create("k"));
      REQUIRE(c.next<pb::WatchResponse>(1).created());
      REQUIRE(native.emplace_back(std::make_unique<raw_connection>(at(w.rig)))->send(wait));
    }
    w.put("k", std::string(event_bytes, 'v'));
    CHECK(comes_true([&] {
      std::erase_if(of_etcd,
                    [](const auto& c) { return c->template next<pb::WatchResponse>(1, 1ms).events_size() == 1; });
      std::erase_if(native, [](const auto& c) { return c->receive(1ms).has_value(); });
      return of_etcd.empty() && native.empty();
    }));
    CHECK(w.rig.slow_clients() == 0);
  }
}

TEST_CASE("watch: a revision in parts reaches each client, although the memory has room for few") {
  watch_rig w(
      {.loops = 2, .clients = {.session = {.queue_bytes_max = 2 * replies_max}, .queues_bytes_max = 2 * replies_max}});
  for (const char* key : {"a", "b", "c", "d"}) w.put(key, std::string(event_bytes, 'v'));
  pb::WatchRequest all = create("a", "z");
  all.mutable_create_request()->set_prev_kv(true);
  std::list<grpc_client> clients;
  for (int i = 0; i < 10; ++i) {
    grpc_client& c = clients.emplace_back(at(w.rig));
    c.say(c.begin(watch_path, {}, {}, false), all);
    REQUIRE(c.next<pb::WatchResponse>(1).created());
  }
  w.erase("a", "z");
  CHECK(comes_true([&] {
    clients.remove_if([](grpc_client& c) { return c.next<pb::WatchResponse>(1, 5ms).events_size() == 4; });
    return clients.empty();
  }));
}

TEST_CASE("watch: a lock is passed on, and a lease is renewed, although others took the memory") {
  watch_rig w(short_of_memory(2));
  grant(w, 7);
  const std::int64_t held = w.put("l/holder", "");
  v3lockpb::LockRequest lock;
  lock.set_name("l");
  lock.set_lease(7);
  const std::int32_t waiter = w.client.begin("/v3lockpb.Lock/Lock", grpc_client::framed(lock));
  REQUIRE(w.client.silent(waiter, a_while));

  std::deque<grpc_client> others = hoarders(w);
  CHECK(w.erase("l/holder") > held);
  pb::LeaseKeepAliveRequest renewal;
  renewal.set_id(7);
  CHECK(w.writer.call("/etcdserverpb.Lease/LeaseKeepAlive", renewal).as<pb::LeaseKeepAliveResponse>().ttl() == 600);
  others.clear();
  CHECK(w.client.wait(waiter).ok());
}

TEST_CASE("watch: a client that pauses and holds little outlasts those that hold much") {
  watch_rig w(short_of_memory(1), 0);
  const std::int32_t paused = w.open();
  w.client.say(paused, create("k"));
  REQUIRE(w.client.silent(paused, a_while));
  const std::deque<grpc_client> others = hoarders(w);
  REQUIRE(comes_true([&] { return w.rig.held_bytes() < replies_max / 2 + event_bytes * 2; }));
  w.client.open_window(paused, 1 << 20);
  CHECK(w.next(paused).created());
}

} // namespace watch_memory_test
