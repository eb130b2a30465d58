#include "tests/daemon/api/etcd/grpc_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include "health.pb.h"
#include "rpc.pb.h"

#include <doctest/doctest.h>

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <thread>

namespace lease_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// etcd's Lease on the client port of a real node.
namespace {

/// A request's time counts from its arrival, and a slow build needs long for a backlog of renewals.
node_rig::options patient(node_rig::options o) {
  o.clients.session.timeout_default = o.clients.session.timeout_max = 5min;
  return o;
}

struct lease_rig {
  explicit lease_rig(const node_rig::options& o = with(1))
      : rig(patient(o))
      , client(at(rig)) {
    REQUIRE(served(rig.call(client::health_request{})));
  }
  grpc_client::answer grant(std::int64_t id, std::int64_t ttl) {
    pb::LeaseGrantRequest r;
    r.set_id(id);
    r.set_ttl(ttl);
    return client.call("/etcdserverpb.Lease/LeaseGrant", r);
  }
  grpc_client::answer revoke(std::int64_t id) {
    pb::LeaseRevokeRequest r;
    r.set_id(id);
    return client.call("/etcdserverpb.Lease/LeaseRevoke", r);
  }
  pb::LeaseTimeToLiveResponse time(std::int64_t id, bool keys = false) {
    pb::LeaseTimeToLiveRequest r;
    r.set_id(id);
    r.set_keys(keys);
    return client.call("/etcdserverpb.Lease/LeaseTimeToLive", r).as<pb::LeaseTimeToLiveResponse>();
  }
  grpc_client::answer put(const std::string& key, std::int64_t lease) {
    pb::PutRequest r;
    r.set_key(key);
    r.set_lease(lease);
    return client.call("/etcdserverpb.KV/Put", r);
  }
  std::int64_t count() {
    pb::RangeRequest r;
    r.set_key(std::string(1, '\0'));
    r.set_range_end(std::string(1, '\0'));
    return client.call("/etcdserverpb.KV/Range", r).as<pb::RangeResponse>().count();
  }
  std::int32_t keep_alive() { return client.begin("/etcdserverpb.Lease/LeaseKeepAlive", {}, {}, false); }
  pb::LeaseKeepAliveResponse renew(std::int32_t stream, std::int64_t id) {
    pb::LeaseKeepAliveRequest r;
    r.set_id(id);
    client.say(stream, r);
    return client.next<pb::LeaseKeepAliveResponse>(stream);
  }

  /// Sends so many renewals at once. Returns the number of those that succeed.
  int renew_often(std::int64_t id, int times) {
    pb::LeaseKeepAliveRequest r;
    r.set_id(id);
    const auto stream = keep_alive();
    for (int i = 0; i < times; ++i) client.say(stream, r);
    int renewed = 0;
    while (renewed < times && client.next<pb::LeaseKeepAliveResponse>(stream).ttl() > 0) ++renewed;
    return renewed;
  }
  int renew_natively(std::uint64_t id, std::uint64_t times, std::string_view after = {}) {
    const kv::command renewal =
        kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_id(id), .after = after};
    wire::byte_buffer out;
    for (std::uint64_t i = 1; i <= times; ++i) client::encode_request(out, i, 20s, renewal);
    raw_connection holder(at(rig));
    const std::jthread sends([&] { (void)holder.send(out); });
    int renewed = 0;
    for (const auto& [number, code] : replies(holder, times)) renewed += code == request_errc::none ? 1 : 0;
    return renewed;
  }
  /// Sends puts that wait for the disk. They become smaller, so at last the member refuses even the smallest.
  void overload(grpc_client& by) {
    rig.hold_disk();
    for (const std::size_t bytes : {100'000U, 3000U, 100U, 0U}) {
      pb::PutRequest r;
      r.set_key("k");
      r.set_value(std::string(bytes, 'v'));
      std::int32_t last = 0;
      for (int i = 0; i < 60; ++i) last = by.begin("/etcdserverpb.KV/Put", grpc_client::framed(r));
      REQUIRE(by.wait(last).text.contains("too many requests"));
    }
  }

  node_rig rig;
  grpc_client client;
};

} // namespace

TEST_CASE("lease: granted, attached, asked about, listed, revoked") {
  for (const std::size_t loops : {1U, 2U}) {
    lease_rig l(with(loops));
    const auto granted = l.grant(77, 100).as<pb::LeaseGrantResponse>();
    CHECK(granted.id() == 77);
    CHECK(granted.ttl() == 100);
    CHECK(granted.header().revision() == 1);
    const auto named = l.grant(0, -5).as<pb::LeaseGrantResponse>();
    CHECK(named.id() > 0);
    CHECK(named.ttl() == 2); // the minimum
    CHECK(l.grant(-9, 100).as<pb::LeaseGrantResponse>().id() == -9);
    const auto twice = l.grant(77, 100);
    CHECK(twice.code == "9");
    CHECK(twice.text == "etcdserver: lease already exists");
    const auto endless = l.grant(78, 9'000'000'001);
    CHECK(endless.code == "11");
    CHECK(endless.text == "etcdserver: too large lease TTL");
    CHECK(l.grant(78, 9'000'000'000).ok());

    CHECK(l.put("b", 77).ok());
    CHECK(l.put("a", 77).ok());
    const auto missing = l.put("a", 5);
    CHECK(missing.code == "5");
    CHECK(missing.text == "etcdserver: requested lease not found");
    const auto t = l.time(77, true);
    CHECK(t.id() == 77);
    CHECK(t.grantedttl() == 100);
    CHECK(t.ttl() > 60);
    CHECK(t.ttl() <= 100);
    REQUIRE(t.keys_size() == 2);
    CHECK(t.keys(0) == "a");
    CHECK(l.time(77).keys_size() == 0);
    CHECK(l.time(78).ttl() == 9'000'000'000);
    CHECK(l.time(5).ttl() == -1);
    const auto all =
        l.client.call("/etcdserverpb.Lease/LeaseLeases", pb::LeaseKeepAliveRequest()).as<pb::LeaseLeasesResponse>();
    CHECK(all.leases_size() == 4);

    const auto revoked = l.revoke(77);
    CHECK(revoked.as<pb::LeaseRevokeResponse>().header().revision() == 4);
    CHECK(l.count() == 0);
    CHECK(l.revoke(77).code == "5");
  }
}

TEST_CASE("lease: it ends by itself, with its keys, unless it is kept alive") {
  lease_rig l(with(2));
  REQUIRE(l.grant(1, 2).ok());
  REQUIRE(l.grant(2, 2).ok());
  REQUIRE(l.put("ends", 1).ok());
  REQUIRE(l.put("stays", 2).ok());
  const auto s = l.keep_alive();
  CHECK(comes_true([&] {
    CHECK(l.renew(s, 2).ttl() == 2);
    return l.count() == 1;
  }));
  const auto gone = l.renew(s, 1);
  CHECK(gone.id() == 1);
  CHECK(gone.ttl() == 0);
  CHECK(l.time(2).ttl() >= 0);
  l.client.half_close(s);
  CHECK(l.client.wait(s).ok());
}

TEST_CASE("lease: many renewals, and bad ones") {
  lease_rig l(with(2));
  REQUIRE(l.grant(1, 1000).ok());
  const auto s = l.keep_alive();
  pb::LeaseKeepAliveRequest r;
  r.set_id(1);
  std::string all;
  for (int i = 0; i < 1000; ++i) all += grpc_client::framed(r);
  l.client.say_bytes(s, all);
  l.client.half_close(s); // renewals that arrived are answered
  int answers = 0;
  while (l.client.next<pb::LeaseKeepAliveResponse>(s).ttl() == 1000) ++answers;
  CHECK(answers == 1000);
  CHECK(l.client.wait(s).ok());

  const auto empty = l.keep_alive();
  l.client.half_close(empty);
  CHECK(l.client.wait(empty).ok());
  const auto garbage = l.keep_alive();
  l.client.say_bytes(garbage, std::string("\0\0\0\0\1\xff", 6));
  CHECK(l.client.wait(garbage).code == "13");
  const auto given_up = l.keep_alive();
  l.client.say(given_up, r);
  l.client.reset(given_up);
  CHECK(l.grant(2, 10).ok());
}

TEST_CASE("lease: it is renewed while waiting puts take all memory") {
  for (const bool are_own : {false, true}) {
    CAPTURE(are_own);
    lease_rig l({.loops = 2, .clients = {.queues_bytes_max = std::size_t{4} << 20}});
    REQUIRE(l.grant(1, 1000).ok());
    grpc_client other(at(l.rig));
    l.overload(are_own ? l.client : other);
    CHECK(l.renew_often(1, 5000) == 5000);
    grpc_client probe(at(l.rig));
    CHECK(probe.call("/grpc.health.v1.Health/Check", grpc::health::v1::HealthCheckRequest()).ok());
    l.rig.release_disk();
  }
}

// Each native connection may have one request in flight, even beyond the memory of all clients.
TEST_CASE("lease: it is renewed while native puts exceed the memory for requests") {
  lease_rig l({.loops = 2, .clients = {.queues_bytes_max = std::size_t{4} << 20}});
  REQUIRE(l.grant(1, 1000).ok());
  l.rig.hold_disk();
  wire::byte_buffer out;
  put(out, 1, "k", std::string(60'000, 'v'));
  std::deque<raw_connection> others;
  for (int i = 0; i < 70; ++i) REQUIRE(others.emplace_back(at(l.rig)).send(out));
  REQUIRE(comes_true([&] { return l.rig.held_bytes() >= 4'000'000; }));
  CHECK(l.renew_often(1, 5000) == 5000);
  CHECK(l.renew_natively(1, 4000) == 4000);
  l.rig.release_disk();
}

TEST_CASE("lease: renewals beyond their own budget use that of other requests") {
  lease_rig l({.loops = 2, .clients = {.queues_bytes_max = std::size_t{4} << 20}});
  REQUIRE(l.grant(1, 1000).ok());
  CHECK(l.renew_often(1, 100'000) == 100'000);
  CHECK(comes_true([&] { return l.rig.held_bytes() == 0; }));
}

TEST_CASE("lease: it is renewed while waiting puts take all slots") {
  lease_rig l({.loops = 2, .clients = {.inflight_max = 20}});
  REQUIRE(l.grant(1, 1000).ok());
  grpc_client other(at(l.rig));
  l.overload(other);
  CHECK(l.renew_often(1, 5000) == 5000);
  CHECK(l.renew_natively(1, 4000) == 4000);
  l.rig.release_disk();
}

TEST_CASE("lease: a renewal that carries other data counts like any request") {
  lease_rig l({.loops = 2, .clients = {.inflight_max = 20}});
  REQUIRE(l.grant(1, 1000).ok());
  const std::string padding(100'000, 'x');
  CHECK(l.renew_natively(1, 1, padding) == 1);
  grpc_client other(at(l.rig));
  l.overload(other);
  CHECK(l.renew_natively(1, 1, padding) == 0);
  l.rig.release_disk();
}

TEST_CASE("lease: endless streams of renewals take turns, and let other calls pass") {
  constexpr std::size_t backlog = 10'000; // far more than may be in flight
  lease_rig l({.loops = 2, .clients = {.inflight_max = 20}});
  REQUIRE(l.grant(1, 1000).ok());
  std::uint64_t puts = 0;
  SUBCASE("alone") {}
  SUBCASE("while waiting puts take most slots") {
    puts = 16;
  }
  l.rig.hold_disk();
  wire::byte_buffer out;
  for (std::uint64_t i = 1; i <= puts; ++i) put(out, i, "k", std::string(10'000, 'v'));
  raw_connection other(at(l.rig));
  REQUIRE(other.send(out));
  REQUIRE(comes_true([&] { return l.rig.held_bytes() >= puts * 10'000; }));
  pb::LeaseKeepAliveRequest renewal;
  renewal.set_id(1);
  const std::size_t answer_bytes = grpc_client::framed(l.renew(l.keep_alive(), 1)).size();
  struct stream {
    std::int32_t id = 0;
    std::size_t sent = 0;
  };
  std::array streams{stream{.id = l.keep_alive()}, stream{.id = l.keep_alive()}};
  const auto answered = [&](const stream& s) { return l.client.so_far(s.id).body.size() / answer_bytes; };
  const auto renew_until = [&](std::size_t answers) {
    while (answered(streams[0]) + answered(streams[1]) < answers) {
      for (stream& s : streams)
        for (; s.sent < answered(s) + backlog; ++s.sent) l.client.say(s.id, renewal);
      REQUIRE(l.client.turn(10s));
    }
  };
  renew_until(backlog);
  const auto list = l.client.begin("/etcdserverpb.Lease/LeaseLeases", grpc_client::framed(pb::LeaseLeasesRequest()));
  renew_until(10 * backlog);
  CHECK(l.client.so_far(list).ok());
  for (const stream& s : streams) CHECK(answered(s) > 2 * backlog);
  l.rig.release_disk();
}

TEST_CASE("lease: waiting calls leave renewals their turns") {
  constexpr int renewals = 60'000;
  constexpr int calls = 200;
  lease_rig l({.loops = 2});
  REQUIRE(l.grant(1, 1000).ok());
  pb::LeaseKeepAliveRequest renewal;
  renewal.set_id(1);
  const auto stream = l.keep_alive();
  for (int i = 0; i < renewals; ++i) l.client.say(stream, renewal);
  REQUIRE(l.client.turn(0ms)); // so the calls arrive after all renewals
  for (int i = 0; i < calls; ++i)
    l.client.begin("/etcdserverpb.Lease/LeaseLeases", grpc_client::framed(pb::LeaseLeasesRequest()));
  pb::LeaseRevokeRequest revocation;
  revocation.set_id(1);
  const auto last = l.client.begin("/etcdserverpb.Lease/LeaseRevoke", grpc_client::framed(revocation));
  int renewed = 0;
  while (renewed < renewals && l.client.next<pb::LeaseKeepAliveResponse>(stream).ttl() > 0) ++renewed;
  CHECK(renewed > 200 * calls);
  CHECK(l.client.wait(last).ok());
}

TEST_CASE("lease: more leases than one reply of the leader has are all listed") {
  lease_rig s;
  constexpr int leases = 20'500;
  for (int id = 1; id <= leases;) {
    std::int32_t last = 0;
    for (int i = 0; i < 100; ++i, ++id) {
      pb::LeaseGrantRequest r;
      r.set_id(id);
      r.set_ttl(600);
      last = s.client.begin("/etcdserverpb.Lease/LeaseGrant", grpc_client::framed(r));
    }
    REQUIRE(s.client.wait(last).ok());
  }
  const auto said = s.client.call("/etcdserverpb.Lease/LeaseLeases", pb::LeaseLeasesRequest());
  REQUIRE_MESSAGE(said.ok(), said.text);
  const auto all = said.as<pb::LeaseLeasesResponse>();
  REQUIRE(all.leases_size() == leases);
  for (int i = 0; i < leases; ++i) REQUIRE(all.leases(i).id() == i + 1);
}

TEST_CASE("lease: its keys are listed as far as the client's memory allows") {
  lease_rig s(with(1, {.queue_bytes_max = 4 << 20}));
  REQUIRE(s.grant(7, 600).ok());
  const auto key = [](int i) { return std::to_string(100 + i) + std::string(100'000, 'k'); };
  for (int i = 0; i < 30; ++i) REQUIRE(s.put(key(i), 7).ok());
  const pb::LeaseTimeToLiveResponse all = s.time(7, true);
  CHECK(all.grantedttl() == 600);
  REQUIRE(all.keys_size() == 30);
  for (int i = 0; i < 30; ++i) CHECK((all.keys(i) == key(i)));
  for (int i = 30; i < 50; ++i) REQUIRE(s.put(key(i), 7).ok());
  pb::LeaseTimeToLiveRequest r;
  r.set_id(7);
  r.set_keys(true);
  const auto refused = s.client.call("/etcdserverpb.Lease/LeaseTimeToLive", r);
  CHECK(refused.code == "8");
  CHECK(refused.text.contains("limits.client_queue_bytes_max"));
}

} // namespace lease_test
