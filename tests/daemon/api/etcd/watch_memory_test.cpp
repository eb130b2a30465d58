#include "tests/cluster/raw_client.hpp"
#include "tests/daemon/api/etcd/watch_rig.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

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
