#include "tests/daemon/api/etcd/served_rig.hpp"
#include "tests/daemon/api/etcd/watch_rig.hpp"

#include "election.pb.h"
#include "lock.pb.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace many_streams_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// Some clients open a stream for each watch, all on one connection.
TEST_CASE("grpc: thousands of watches, a stream each, leave room for a put") {
  watch_rig w(with(2));
  constexpr std::size_t watches = 6000;
  std::vector<std::int32_t> all;
  for (std::size_t i = 0; i < watches; ++i) {
    all.push_back(w.client.begin(watch_path, grpc_client::framed(create("k")), {}, false));
    if (i % 500 == 0) w.client.turn(10ms);
  }
  for (const std::int32_t s : all) REQUIRE(w.client.next<pb::WatchResponse>(s).created());
  const auto put = w.client.call(kv_put, put_request("k", "1"));
  REQUIRE(put.ok());
  for (const std::int32_t s : all) REQUIRE(w.client.next<pb::WatchResponse>(s).events_size() == 1);
}

// These calls could wait for ever. Without a free stream, the client's put would wait too.
TEST_CASE("grpc: calls that last may take a part of a connection's streams, and no more") {
  watch_rig w(with(1, {.streams_max = 40}));
  REQUIRE(w.client.call(kv_put, put_request("n/0", "held")).ok());
  v3lockpb::LockRequest lock;
  v3electionpb::CampaignRequest campaign;
  v3electionpb::LeaderRequest observe;
  lock.set_name("n");
  campaign.set_name("n");
  observe.set_name("e");
  std::vector<std::int32_t> all;
  for (int i = 0; i < 7; ++i) {
    all.push_back(w.client.begin(watch_path, grpc_client::framed(create("k")), {}, false));
    all.push_back(w.client.begin("/v3lockpb.Lock/Lock", grpc_client::framed(lock)));
    all.push_back(w.client.begin("/v3electionpb.Election/Campaign", grpc_client::framed(campaign)));
    all.push_back(w.client.begin("/v3electionpb.Election/Observe", grpc_client::framed(observe)));
    all.push_back(w.client.begin("/etcdserverpb.Lease/LeaseKeepAlive", grpc_client::framed(pb::LeaseKeepAliveRequest()),
                                 {}, false));
  }
  CHECK(w.client.silent(all[1], a_while));
  const auto refused = w.client.wait(w.client.begin(watch_path, grpc_client::framed(create("k")), {}, false));
  CHECK(refused.code == "8");
  CHECK(refused.text.contains("limits.streams_per_connection_max"));
  std::vector<std::int32_t> puts;
  for (int i = 0; i < 100; ++i) puts.push_back(w.client.begin(kv_put, grpc_client::framed(put_request("x", "1"))));
  for (const std::int32_t s : puts) REQUIRE(w.client.wait(s).ok());
  for (const std::int32_t s : all) CHECK_FALSE(w.client.so_far(s).closed);
  w.client.reset(all[0]);
  const auto next = w.client.begin(watch_path, grpc_client::framed(create("k")), {}, false);
  CHECK(w.client.next<pb::WatchResponse>(next).created());
}

// Calls beyond the limit wait in the node, because a client with free HTTP/2 streams does not know of the limit.
TEST_CASE("grpc: more calls at a time than a connection may have in work are all answered") {
  watch_rig w(with(1, {.inflight_max = 20}));
  std::vector<std::int32_t> all;
  for (int i = 0; i < 500; ++i) all.push_back(w.client.begin(kv_put, grpc_client::framed(put_request("x", "1"))));
  for (int i = 0; i < 100; ++i)
    all.push_back(w.client.begin(watch_path, grpc_client::framed(create("none")), {}, false));
  for (int i = 0; i < 500; ++i) REQUIRE(w.client.wait(all[static_cast<std::size_t>(i)]).ok());
  for (std::size_t i = 500; i < all.size(); ++i) REQUIRE(w.client.next<pb::WatchResponse>(all[i]).created());
}

} // namespace many_streams_test
