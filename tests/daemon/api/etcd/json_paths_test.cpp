#include "daemon/api/etcd/encoding/json_codec.hpp"
#include "tests/daemon/api/etcd/grpc_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace json_paths_test {

using namespace quorumd;
using namespace quorumd::testing;
using quorumd::api::etcd::find_json_method;
using quorumd::api::etcd::method;

namespace {

/// The answer to a range request with additional fields.
grpc_client::answer ranged(grpc_client& c, const std::string& more) {
  return c.wait(c.begin("/v3/kv/range", R"({"key":"YQ==","range_end":"eg==",)" + more + "}",
                        {{"content-type", "application/json"}}));
}

} // namespace

// Each path reaches its own call, as a field of the answer shows. The paths exist under all three versions.
TEST_CASE("json: every path") {
  struct row {
    std::string_view path;
    std::string_view body;
    std::string_view status;
    std::string_view part;
  };
  const row rows[] = {
      {"kv/put", R"({"key":"YQ==","value":"MQ=="})", "200", R"("revision":"2")"},
      {"kv/range", R"({"key":"YQ=="})", "200", R"("kvs":[{"key":"YQ==")"},
      {"kv/txn", R"({"success":[{"request_put":{"key":"YQ=="}}]})", "200", R"("succeeded":true)"},
      {"kv/deleterange", R"({"key":"YQ=="})", "200", R"("deleted":"1")"},
      {"kv/compaction", R"({"revision":99})", "400", "required revision is a future revision"},
      {"watch", R"({"create_request":{"key":"YQ=="}})", "200", R"("created":true)"},
      {"lease/grant", R"({"ID":7,"TTL":60})", "200", R"("ID":"7","TTL":"60"})"},
      {"lease/timetolive", R"({"ID":7})", "200", R"("grantedTTL":"60")"},
      {"kv/lease/timetolive", R"({"ID":7})", "200", R"("grantedTTL":"60")"},
      {"lease/leases", "{}", "200", R"("leases":[{"ID":"7"}])"},
      {"kv/lease/leases", "{}", "200", R"("leases":[{"ID":"7"}])"},
      {"lease/keepalive", R"({"ID":7})", "200", R"("ID":"7","TTL":"60"}})"},
      {"lock/lock", R"({"name":"bg==","lease":7})", "200", R"("key":"bi83")"},
      {"lock/unlock", R"({"key":"bi83"})", "200", R"("revision":"6")"},
      {"election/leader", R"({"name":"ZQ=="})", "500", "election: no leader"},
      {"election/campaign", R"({"name":"ZQ==","lease":7})", "200", R"("leader":{"name":"ZQ==")"},
      {"election/observe", R"({"name":"ZQ=="})", "200", R"("kv":{"key":"ZS83")"},
      {"election/proclaim", R"({"leader":{"key":"eA==","rev":3}})", "500", "election: not leader"},
      {"election/resign", R"({"leader":{"key":"eA=="}})", "200", R"("revision":"7")"},
      {"lease/revoke", R"({"ID":7})", "200", R"("revision":"8")"},
      {"kv/lease/revoke", R"({"ID":7})", "404", "requested lease not found"},
      {"cluster/member/list", "{}", "200", R"("members":[{"ID":"1")"},
      {"cluster/member/add", "{}", "400", "given member URLs are invalid"},
      {"cluster/member/update", R"({"ID":9})", "400", "given member URLs are invalid"},
      {"cluster/member/remove", R"({"ID":9})", "404", "member not found"},
      {"cluster/member/promote", R"({"ID":1})", "400", "can only promote a learner member"},
      {"maintenance/alarm", "{}", "200", R"("header":{)"},
      {"maintenance/status", "{}", "200", R"("raftAppliedIndex")"},
      {"maintenance/defragment", "{}", "200", "{}"},
      {"maintenance/hash", "{}", "200", R"("hash":)"},
      {"maintenance/hashkv", "{}", "200", R"("compact_revision":"-1")"},
      {"maintenance/snapshot", "{}", "200", R"("blob":"AAAAAAAAAAAEAAAAAAAAAO3aDO0C)"},
      {"maintenance/transfer-leadership", R"({"targetID":9})", "400", "bad leader transferee"},
      {"maintenance/downgrade", R"({"action":"CANCEL"})", "400", "no inflight downgrade job"},
      {"auth/status", "{}", "200", R"("header":{)"},
      {"auth/authenticate", "{}", "400", "etcdserver: authentication is not enabled\""},
      {"auth/disable", "{}", "200", R"("header":{)"},
      {"auth/enable", "{}", "400", "root user does not exist"},
      {"auth/user/add", R"({"name":"u","password":"p"})", "200", R"("header":{)"},
      {"auth/role/add", R"({"name":"r"})", "200", R"("header":{)"},
      {"auth/user/grant", R"({"user":"u","role":"r"})", "200", R"("header":{)"},
      {"auth/user/get", R"({"name":"u"})", "200", R"("roles":["r"])"},
      {"auth/user/list", "{}", "200", R"("users":["u"])"},
      {"auth/role/grant", R"({"name":"r","perm":{"permType":"READWRITE","key":"a2s="}})", "200", R"("header":{)"},
      {"auth/role/get", R"({"role":"r"})", "200", R"("perm":[{"permType":"READWRITE","key":"a2s="}])"},
      {"auth/role/list", "{}", "200", R"("roles":["r"])"},
      {"auth/role/revoke", R"({"role":"r","key":"a2s="})", "200", R"("header":{)"},
      {"auth/user/revoke", R"({"name":"u","role":"r"})", "200", R"("header":{)"},
      {"auth/user/changepw", R"({"name":"u","password":"q"})", "200", R"("header":{)"},
      {"auth/role/delete", R"({"role":"r"})", "200", R"("header":{)"},
      {"auth/user/delete", R"({"name":"u"})", "200", R"("header":{)"},
  };
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  grpc_client c(at(rig));
  for (const row& r : rows) {
    CAPTURE(r.path);
    const std::string path = "/v3/" + std::string(r.path);
    const std::int32_t id = c.begin(path, std::string(r.body), {{"content-type", "application/json"}});
    CHECK(comes_true([&] { return c.turn(5ms) && c.so_far(id).body.contains(r.part); }));
    CHECK_MESSAGE(c.so_far(id).http == r.status, c.so_far(id).body);
    const method what = find_json_method(path);
    CHECK(find_json_method("/v3beta/" + std::string(r.path)) == what);
    CHECK(find_json_method("/v3alpha/" + std::string(r.path)) == what);
  }
}

// Enumerators have names and numbers. For others the error has etcd's text.
TEST_CASE("json: enumerators") {
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  grpc_client c(at(rig));
  const auto ask = [&](std::string_view path, std::string body) {
    return c.wait(c.begin(path, std::move(body), {{"content-type", "application/json"}}));
  };
  for (const char* key : {R"({"key":"YQ=="})", R"({"key":"Yg=="})"}) CHECK(ask("/v3/kv/put", key).http == "200");
  for (const char* down : {R"("sort_order":"DESCEND")", R"("sortOrder":2)", R"("sort_order":"DESCEND","unknown":"X")"})
    CHECK(ranged(c, down).body.contains(R"("kvs":[{"key":"Yg==")"));
  for (const char* none : {R"("sort_order":null)", R"("unknown":{"sort_order":"SIDEWAYS"})"})
    CHECK(ranged(c, none).body.contains(R"("kvs":[{"key":"YQ==")"));
  const auto sideways = ranged(c, R"("sort_order":"SIDEWAYS")");
  CHECK(sideways.http == "400");
  const std::string why = R"("unknown value \"SIDEWAYS\" for enum etcdserverpb.RangeRequest_SortOrder")";
  CHECK(sideways.body == R"({"error":)" + why + R"(,"message":)" + why + R"(,"code":3})");
  for (const char* other : {R"("sortTarget":"SIZE")", R"("sort_order":"")", R"("unknown":1,"sort_order":"UP")"})
    CHECK(ranged(c, other).http == "400");
  const auto nested =
      ask("/v3/kv/txn", R"({"success":[{"request_txn":{"compare":[{"key":"YQ=="},{"key":"YQ==","result":"LIKE"}]}}]})");
  CHECK(nested.http == "400");
  CHECK(nested.body.contains(R"(\"LIKE\" for enum etcdserverpb.Compare_CompareResult)"));
  const auto filtered = ask("/v3/watch", R"({"create_request":{"key":"YQ==","filters":["NOPUT","NOTHING"]}})");
  CHECK(filtered.http == "400");
  CHECK(filtered.body.contains("WatchCreateRequest_FilterType"));
}

} // namespace json_paths_test
