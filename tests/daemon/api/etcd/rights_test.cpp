#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/json_codec.hpp"
#include "tests/daemon/api/etcd/rights_rig.hpp"
#include "tests/support/every_call.hpp"

#include "election.pb.h"
#include "health.pb.h"
#include "lock.pb.h"

#include <google/protobuf/util/json_util.h>

#include <array>
#include <chrono>

// Each caller tries every method of etcd's API. Callers without the right get etcd's error.
namespace quorumd::testing::rights_test {
namespace {

namespace pb = etcdserverpb;
using api::etcd::method;

/// The refusal for want of a right: one of etcd's three, or nothing.
std::string refusal_in(bool json, rights_rig& r, method m, const std::string& key, grpc_client::headers by) {
  const std::string path =
      json ? "/v3/" + std::string(api::etcd::json_path_of(m)) : "/" + std::string(api::etcd::path_of(m));
  std::string body = json ? "" : grpc_client::framed(*message_for(m, key));
  if (json) {
    REQUIRE(google::protobuf::util::MessageToJsonString(*message_for(m, key), &body).ok());
    by.emplace_back("content-type", "application/json");
  }
  const std::int32_t id = r.client.begin(path, body, by);
  const auto answered = [&] {
    r.client.turn(std::chrono::milliseconds(5));
    return r.client.so_far(id).closed || r.client.so_far(id).body.size() >= 5;
  };
  CHECK(comes_true(answered));
  const grpc_client::answer a = r.client.so_far(id);
  if (!a.closed) r.client.reset(id);
  for (const std::string_view refusal : {permission_denied, user_needed, bad_token}) {
    const std::string in_watch = (json ? "" : " desc = ") + std::string(refusal);
    if (a.text == refusal || a.body.contains(in_watch)) return std::string(refusal);
  }
  return {};
}

/// A full store refuses these before it checks rights. Observe waits for a leader, which Campaign would have made.
bool grows(method m) {
  return m == method::put || m == method::txn || m == method::lease_grant || m == method::lock ||
         m == method::campaign || m == method::proclaim || m == method::observe;
}

void check_matrix(rights_rig& r, bool json, bool full = false) {
  const auto refusal_of = [json](auto&&... all) { return refusal_in(json, all...); };
  const grpc_client::headers nobody;
  const grpc_client::headers stranger{{"token", "abcdefghijklmnop.3"}};
  for (std::size_t i = 0; i < api::etcd::methods_known; ++i) {
    const auto m = static_cast<method>(i);
    const needs n = needs_of(m);
    if (n == needs::no_call || (full && grows(m)) || (json && api::etcd::json_path_of(m).empty())) continue;
    CAPTURE(api::etcd::path_of(m));
    REQUIRE_FALSE(api::etcd::path_of(m).empty());
    const bool open = n == needs::nobody;
    const bool by_keys = n == needs::of_keys;
    CHECK(refusal_of(r, m, "k/e", nobody) == (open ? "" : user_needed));
    CHECK(refusal_of(r, m, "k/e", stranger) == (open ? "" : bad_token));
    CHECK(refusal_of(r, m, "z", r.none) == (n == needs::root || by_keys ? permission_denied : ""));
    CHECK(refusal_of(r, m, "k/e", r.u) == (n == needs::root ? permission_denied : ""));
    if (m == method::auth_disable || m == method::user_change_password) continue; // others need root's token
    CHECK(refusal_of(r, m, "k/root", r.root) == "");
  }
}

/// Lease 7 and its key.
void add_lease(rights_rig& r) {
  pb::LeaseGrantRequest lease;
  lease.set_id(7);
  lease.set_ttl(600);
  r.must("Lease/LeaseGrant", lease);
  pb::PutRequest leased;
  leased.set_key("k/leased");
  leased.set_lease(7);
  r.must("KV/Put", leased);
}

} // namespace

TEST_CASE("rights: every method, asked by everybody") {
  rights_rig r;
  add_lease(r);
  SUBCASE("gRPC") {
    check_matrix(r, false);
  }
  SUBCASE("JSON") {
    check_matrix(r, true);
  }
}

TEST_CASE("rights: every method, asked by the user of a certificate") {
  for (const bool json : {false, true}) {
    rights_rig r({}, certified_as_u());
    add_lease(r);
    for (std::size_t i = 0; i < api::etcd::methods_known; ++i) {
      const auto m = static_cast<method>(i);
      if (needs_of(m) == needs::no_call || (json && api::etcd::json_path_of(m).empty())) continue;
      CAPTURE(api::etcd::path_of(m));
      CHECK(refusal_in(json, r, m, "k/e", {}) == (needs_of(m) == needs::root ? permission_denied : ""));
      CHECK(refusal_in(json, r, m, "k/e", {{"token", "bad.1"}}) == (needs_of(m) == needs::nobody ? "" : bad_token));
    }
  }
}

// In etcd, the alarm of a full store took the checks away.
TEST_CASE("rights: a full store changes nobody's") {
  rights_rig r(kv::configure{
      .keep_revisions = {}, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least});
  add_lease(r);
  int keys = 0;
  for (const std::size_t bytes : {100'000, 1'000, 0})
    while (r.put("k/full" + std::to_string(keys++), r.root, std::string(bytes, 'v')).ok()) REQUIRE(keys < 10'000);
  check_matrix(r, false, true);
  check_matrix(r, true, true);
}

// Tokens in headers, as etcd's clients send them.
TEST_CASE("rights: the first token counts, in either header") {
  rights_rig r;
  const std::string good = r.u.at(0).second;
  pb::RangeRequest read;
  read.set_key("k");
  const auto says = [&](const grpc_client::headers& h) { return r.ask("KV/Range", read, h).text; };
  CHECK(says({{"token", good}, {"token", good}}).empty());
  CHECK(says({{"token", good}, {"token", "bad.1"}}).empty());
  CHECK(says({{"token", "bad.1"}, {"token", good}}) == bad_token);
  CHECK(says({{"authorization", good}}).empty());
  CHECK(says({{"authorization", "Bearer " + good}}).empty());
  CHECK(says({{"token", "bad.1"}, {"authorization", good}}) == bad_token);
  CHECK(says({{"authorization", "bad.1"}, {"token", good}}).empty());
  CHECK(says({{"token", ""}}) == bad_token);
  CHECK(says({{"token", "bad.999999999"}}) == bad_token); // a log-in that has not happened: refused at once
  pb::AuthenticateRequest who;
  who.set_name("u");
  who.set_password("password of u");
  CHECK(r.ask("Auth/Authenticate", who, {{"token", "dead.1"}}).ok());
}

TEST_CASE("rights: one text for a wrong password and for no such user, and nobody gets in with an empty one") {
  rights_rig r;
  constexpr std::string_view failed = "etcdserver: authentication failed, invalid user ID or password";
  CHECK(r.try_log_in("u", "wrong").text == failed);
  CHECK(r.try_log_in("nobody", "wrong").text == failed);
  pb::AuthUserAddRequest empty;
  empty.set_name("empty");
  r.must("Auth/UserAdd", empty);
  CHECK(r.try_log_in("empty", "").text == failed);
  pb::AuthUserAddRequest certified;
  certified.set_name("certified");
  certified.mutable_options()->set_no_password(true);
  r.must("Auth/UserAdd", certified);
  CHECK(r.try_log_in("certified", "x").text == "auth: authentication failed, password was given for no password user");
  // This is etcd's bcrypt hash of "secret".
  pb::AuthUserAddRequest moved;
  moved.set_name("moved");
  moved.set_hashedpassword("JDJhJDA0JGFiY2RlZmdoaWprbG1ub3BxcnN0dXUycjlPZkpuZkNzZG5lQVhBR0huUzRVcEZGUDhXSXJX");
  r.must("Auth/UserAdd", moved);
  CHECK(r.try_log_in("moved", "secret").ok());
  CHECK_FALSE(r.try_log_in("moved", "Secret").ok());
  moved.set_hashedpassword("bm8gaGFzaA==");
  CHECK(r.ask("Auth/UserAdd", moved, r.root).code == "3");
  // Each log-in would take 64 MiB: "$scrypt$16$00$" and 64 zeros.
  moved.set_hashedpassword("JHNjcnlwdCQxNiQwMCQwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAw"
                           "MDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAw");
  CHECK(r.ask("Auth/UserAdd", moved, r.root).code == "3");
}

namespace {

/// A stream with a watch of the key.
std::int32_t watching(rights_rig& r, const std::string& key, const grpc_client::headers& by) {
  pb::WatchRequest w;
  w.mutable_create_request()->set_key(key);
  const std::int32_t id = r.client.begin("/etcdserverpb.Watch/Watch", grpc_client::framed(w), by, false);
  const auto created = r.client.next<pb::WatchResponse>(id);
  REQUIRE(created.created());
  REQUIRE_FALSE(created.canceled());
  return id;
}

} // namespace

// In etcd a watch went on after the right, the user or the password was gone.
TEST_CASE("rights: a watch ends with its right, at once, and the stream goes on") {
  rights_rig r;
  const std::int32_t lost = watching(r, "k", r.u);
  const std::int32_t kept = watching(r, "k", r.root);
  pb::AuthUserRevokeRoleRequest revoke;
  revoke.set_name("u");
  revoke.set_role("r");
  r.must("Auth/UserRevokeRole", revoke);
  const auto ended = r.client.next<pb::WatchResponse>(lost);
  CHECK(ended.canceled());
  CHECK(ended.watch_id() == 0);
  CHECK(ended.cancel_reason() == "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
  REQUIRE(r.put("k", r.root).ok());
  CHECK(r.client.next<pb::WatchResponse>(kept).events_size() == 1);
  CHECK(r.client.silent(lost, std::chrono::milliseconds(50)));
  // Another one is refused on the same stream, and allowed with the right.
  pb::WatchRequest again;
  again.mutable_create_request()->set_key("k");
  r.client.say(lost, again);
  CHECK(r.client.next<pb::WatchResponse>(lost).watch_id() == -1);
  pb::AuthUserGrantRoleRequest grant;
  grant.set_user("u");
  grant.set_role("r");
  r.must("Auth/UserGrantRole", grant);
  r.client.say(lost, again);
  CHECK_FALSE(r.client.next<pb::WatchResponse>(lost).canceled());
}

TEST_CASE("rights: a watch ends with its user, the password, and when authentication begins") {
  rights_rig r;
  const std::int32_t by_password = watching(r, "k", r.u);
  pb::AuthUserChangePasswordRequest change;
  change.set_name("u");
  change.set_password("password of u");
  r.must("Auth/UserChangePassword", change);
  CHECK(r.client.next<pb::WatchResponse>(by_password).cancel_reason().ends_with(bad_token));
  const std::int32_t of_user = watching(r, "k", r.log_in("u"));
  pb::AuthUserDeleteRequest erase;
  erase.set_name("u");
  r.must("Auth/UserDelete", erase);
  CHECK(r.client.next<pb::WatchResponse>(of_user).cancel_reason().ends_with(bad_token));
  r.must("Auth/AuthDisable", pb::AuthDisableRequest());
  const std::int32_t of_nobody = watching(r, "k", {});
  r.root.clear();
  r.must("Auth/AuthEnable", pb::AuthEnableRequest());
  CHECK(r.client.next<pb::WatchResponse>(of_nobody).cancel_reason().ends_with(user_needed));
}

// A Lock that is refused takes back its place in line. That must not delete what its user may not delete.
TEST_CASE("rights: a refused Lock deletes nothing") {
  rights_rig r;
  REQUIRE(r.put("z/7", r.root).ok());
  v3lockpb::LockRequest lock;
  lock.set_name("z");
  lock.set_lease(7);
  const auto refused = r.client.call("/v3lockpb.Lock/Lock", lock, r.u);
  CHECK(refused.code == "2"); // as etcd has it
  CHECK(refused.text == permission_denied);
  pb::RangeRequest read;
  read.set_key("z/7");
  CHECK(r.ask("KV/Range", read, r.root).as<pb::RangeResponse>().count() == 1);
}

// In etcd, nobody saw the other leases, or everybody saw all.
TEST_CASE("rights: leases are listed to those who may read their keys") {
  rights_rig r;
  add_lease(r);
  const auto listed = [&](const grpc_client::headers& by) {
    return r.ask("Lease/LeaseLeases", pb::LeaseLeasesRequest(), by).as<pb::LeaseLeasesResponse>().leases_size();
  };
  CHECK(listed(r.u) == 1);
  CHECK(listed(r.root) == 1);
  CHECK(listed(r.none) == 0);
}

} // namespace quorumd::testing::rights_test
