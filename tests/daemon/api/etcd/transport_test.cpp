#include "tests/daemon/api/etcd/grpc_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include "election.pb.h"
#include "health.pb.h"
#include "lock.pb.h"
#include "rpc.pb.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <string_view>

namespace transport_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// gRPC below etcd's calls, and a node without a leader.
namespace {

constexpr std::string_view range_call = "/etcdserverpb.KV/Range";

/// One of three members. The others never start.
node_rig::options alone_of_three(std::chrono::milliseconds timeout = 300ms) {
  return {.loops = 1, .clients = {.session = {.timeout_default = timeout}}, .members = 3};
}

node_rig::options ready_without_leader(std::chrono::milliseconds timeout = 300ms) {
  node_rig::options o = alone_of_three(timeout);
  o.restored = true;
  return o;
}

pb::WatchRequest watch_of(const std::string& key) {
  pb::WatchRequest r;
  r.mutable_create_request()->set_key(key);
  return r;
}

/// The answer to a request in JSON, read until it has `part`.
std::string said_in_json(const node_rig& rig, std::string_view path, std::string_view body, std::string_view header,
                         std::string_view part) {
  raw_connection c(at(rig));
  REQUIRE(c.send("POST " + std::string(path) + " HTTP/1.1\r\nHost: x\r\n" + std::string(header) +
                 "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body)));
  std::string said;
  CHECK_MESSAGE(c.says(part, said), said);
  return said;
}

} // namespace

TEST_CASE("transport: an error has only trailers, and suffixes of the content type do not matter") {
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  grpc_client c(at(rig));
  const auto refused = c.call(range_call, pb::RangeRequest());
  CHECK(refused.code == "3");
  CHECK(refused.blocks == 1);
  CHECK(refused.body.empty());
  pb::RangeRequest get;
  get.set_key("k");
  const auto good = c.call(range_call, get, {{"content-type", "application/grpc+proto"}});
  CHECK(good.ok());
  CHECK(good.blocks == 2);
  for (const std::string_view version : {"v1", "v1alpha"}) {
    const std::string service = "grpc.reflection." + std::string(version) + ".ServerReflection";
    const auto none = c.call("/" + service + "/ServerReflectionInfo", pb::AlarmRequest());
    CHECK(none.code == "12");
    CHECK(none.text == "unknown service " + service);
  }
}

// etcd closes a connection with `too_many_pings` if pings come more than once in five seconds. quorumd answers them
// all.
TEST_CASE("transport: pings are answered") {
  node_rig rig(with(1));
  raw_connection c(at(rig));
  std::string all = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + std::string("\0\0\0\4\0\0\0\0\0", 9);
  const auto ping = [](char ack, int number) {
    return std::string("\0\0\x8\6", 4) + ack + std::string(4, '\0') + "ping " + std::to_string(100 + number);
  };
  for (int i = 0; i < 50; ++i) all += ping(0, i);
  REQUIRE(c.send(all));
  std::string said;
  for (int i = 0; i < 50; ++i) REQUIRE(c.says(ping(1, i), said));
  CHECK_FALSE(c.closed_within(300ms));
}

TEST_CASE("transport: without a leader, serializable reads are served") {
  node_rig alone(ready_without_leader());
  grpc_client c(at(alone));
  pb::RangeRequest get;
  get.set_key("k");
  const auto late = c.call(range_call, get);
  CHECK(late.code == "14");
  CHECK(late.text == "etcdserver: request timed out");
  get.set_serializable(true);
  CHECK(c.call(range_call, get).ok());
  pb::PutRequest put;
  put.set_key("k");
  CHECK(c.call("/etcdserverpb.KV/Put", put).code == "14");
  const auto status = c.call("/etcdserverpb.Maintenance/Status", pb::AlarmRequest()).as<pb::StatusResponse>();
  CHECK(status.leader() == 0);
  REQUIRE(status.errors_size() == 1);
  CHECK(status.errors(0) == "etcdserver: no leader");
  pb::MemberListRequest list;
  CHECK(c.call("/etcdserverpb.Cluster/MemberList", list).as<pb::MemberListResponse>().members_size() == 3);
  list.set_linearizable(true);
  CHECK(c.call("/etcdserverpb.Cluster/MemberList", list).code == "14");
}

TEST_CASE("transport: a founder that never had a leader does not know the keys") {
  node_rig alone(alone_of_three());
  grpc_client c(at(alone));
  pb::RangeRequest get;
  get.set_key("k");
  get.set_serializable(true);
  CHECK(c.call(range_call, get).code == "14");
  CHECK(c.call("/etcdserverpb.Maintenance/Hash", pb::HashRequest()).code == "14");
  CHECK(c.call("/etcdserverpb.Maintenance/Status", pb::StatusRequest()).ok());
}

// Clients use this flag to find a member with a leader, whatever they request.
TEST_CASE("transport: a call that needs a leader") {
  node_rig alone(ready_without_leader(60s)); // a call that waited for a leader would outlast the client
  grpc_client c(at(alone));
  const grpc_client::headers needs{{"hasleader", "true"}};
  pb::RangeRequest get;
  get.set_key("k");
  get.set_serializable(true);
  pb::PutRequest put;
  put.set_key("k");
  v3lockpb::LockRequest lock;
  lock.set_name("n");
  v3electionpb::CampaignRequest campaign;
  campaign.set_name("n");
  v3electionpb::LeaderRequest observe;
  observe.set_name("n");
  const auto check = [&](std::string_view path, const google::protobuf::MessageLite& m, bool ends = true) {
    const auto ended = c.wait(c.begin(path, grpc_client::framed(m), needs, ends));
    CHECK_MESSAGE(ended.code == "14", path);
    CHECK_MESSAGE(ended.text == "etcdserver: no leader", path);
  };
  check(range_call, get);
  check("/etcdserverpb.KV/Put", put);
  check("/etcdserverpb.Maintenance/Status", pb::StatusRequest());
  check("/etcdserverpb.Lease/LeaseKeepAlive", pb::LeaseKeepAliveRequest(), false);
  check("/v3lockpb.Lock/Lock", lock);
  check("/v3electionpb.Election/Campaign", campaign);
  check("/v3electionpb.Election/Observe", observe);
  const auto over_http2 = c.wait(c.begin("/v3/kv/range", R"({"key":"aw==","serializable":true})",
                                         {{"content-type", "application/json"}, {"grpc-metadata-hasleader", "true"}}));
  CHECK(over_http2.http == "503");
  CHECK(over_http2.body.contains("etcdserver: no leader"));
  // Watches are patient: an election may be under way.
  check("/etcdserverpb.Watch/Watch", watch_of("k"), false);
  const std::string said = said_in_json(alone, "/v3/watch", R"({"create_request":{"key":"YQ=="}})",
                                        "Grpc-Metadata-Hasleader: true", "etcdserver: no leader");
  CHECK(said.contains(R"({"error":{"grpc_code":14,"http_code":503,)"));
  CHECK(c.call(range_call, get, {{"hasleader", "false"}}).ok());
  for (const grpc_client::headers& patient : {grpc_client::headers(), grpc_client::headers{{"hasleader", "false"}}}) {
    const std::int32_t id = c.begin("/etcdserverpb.Watch/Watch", grpc_client::framed(watch_of("k")), patient, false);
    CHECK(c.next<pb::WatchResponse>(id).created());
    CHECK_FALSE(c.so_far(id).closed);
  }
}

// Clients and proxies ask for health over gRPC.
TEST_CASE("transport: health is answered at once where there is no leader") {
  node_rig alone(alone_of_three(5s));
  grpc_client c(at(alone));
  const auto began = std::chrono::steady_clock::now();
  const auto said = c.call("/grpc.health.v1.Health/Check", grpc::health::v1::HealthCheckRequest());
  CHECK(said.as<grpc::health::v1::HealthCheckResponse>().status() ==
        grpc::health::v1::HealthCheckResponse::NOT_SERVING);
  CHECK(std::chrono::steady_clock::now() - began < 1s);
}

TEST_CASE("transport: a deadline in JSON") {
  node_rig alone(alone_of_three(60s));
  const auto began = std::chrono::steady_clock::now();
  const std::string said =
      said_in_json(alone, "/v3/kv/range", R"({"key":"YQ=="})", "Grpc-Timeout: 200m", "request timed out");
  CHECK(said.starts_with("HTTP/1.1 503 "));
  CHECK(std::chrono::steady_clock::now() - began < 30s);
}

} // namespace transport_test
