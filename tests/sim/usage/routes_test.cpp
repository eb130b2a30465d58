#include "tests/sim/create_keyspace.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/sim/usage/channel.hpp"
#include "tests/sim/usage/proven_streams.hpp"

#include "rpc.pb.h"

#include <doctest/doctest.h>

#include <functional>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// All members have a port with TLS, but one asks for no certificates there.
struct uneven_routes final : cluster::listener, process::extension {
  static constexpr std::uint16_t tls_port = 3000;

  void starting(node_id id, process& p) override {
    p.share_routes({.ports = {{"", tls_port, true}}, .asks_certificates = id != lax});
    p.extend(*this);
  }
  void listen(node_id id, api::client_port& port, coro::network& n, coro::loop& l) override {
    port.serve_keyspace(with_handshakes(n.listen(l, {name_of(id), tls_port}).value(), id != lax), "");
  }

  node_id lax{3};
};

coro::task<void> put_with_certificate(client_host* h, node_id at) {
  channel by(*h, {{name_of(at), uneven_routes::tls_port}, handshake_with("", "late")});
  etcdserverpb::PutRequest put;
  put.set_key("of a tenant");
  etcdserverpb::PutResponse written;
  const bool is_written = co_await by.call(etcd_method::put, put, written);
  CHECK_FALSE(is_written);
}

/// Sends a long handshake byte by byte, and stops the member meanwhile.
coro::task<void> shake_hands_during_stop(client_host* h, node_id at) {
  const coro::endpoint port{name_of(at), uneven_routes::tls_port};
  const auto dialed = co_await h->network().connect(h->loop(), port, 1s);
  REQUIRE(dialed.has_value());
  co_await h->loop().timers().sleep_for(10ms); // virtual time, in which the member accepts the connection
  h->nodes().stop(at, 1s, 1h);
  const std::byte letter{'a'};
  for (int sent = 0; sent < 1000 && (*dialed)->write_some({&letter, 1}); ++sent) co_await h->loop().yield();
}

} // namespace

TEST_CASE("a member that stops does not blame the clients whose handshakes it ends") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    plan p;
    p.seed = seed;
    p.network.delay_least = p.network.delay_most = {};
    uneven_routes routes;
    test_cluster w(p); // it fails if a member reports a bad client
    const node_id member = w.follower();
    w.cluster().add_listener(routes);
    w.cluster().crash(member, false, 100ms, "for its routes");
    w.go_on(1s);
    client_host host(w.clock(), w.cluster(), std::bind_front(&test_cluster::until, &w));
    host.spawn([&] { return shake_hands_during_stop(&host, member); });
    CHECK(w.until([&] { return w.cluster().down(member); }, 5s));
  }
}

TEST_CASE("a lagging member that asks for no certificates writes no tenant's key to `default`") {
  plan p;
  p.seed = p.load.keyspaces = p.group.groups = 1;
  uneven_routes routes;
  test_cluster w(p);
  w.cluster().add_listener(routes);
  for (const node_id id : w.cluster().ids()) w.cluster().crash(id, false, id == routes.lax ? 3s : 1s, "for its routes");
  w.go_on(5s);
  client_host host(w.clock(), w.cluster(), std::bind_front(&test_cluster::until, &w));
  host.spawn([&] { return create_keyspace(&host, "first"); });
  w.go_on(3s);

  const node_id leader = w.cluster().leader();
  const log_index before = w.core(leader).last_index();
  host.spawn([&] { return create_keyspace(&host, "late", {"late"}); });
  REQUIRE(w.until([&] { return w.core(leader).last_index() > before; }, 2s)); // all members had to answer first
  w.cluster().network().block(leader.value(), routes.lax.value());
  REQUIRE(w.until([&] { return w.cluster().the_node(leader).keyspaces().has_claims(); }, 2s));
  host.spawn([&] { return put_with_certificate(&host, routes.lax); });
  w.go_on(20ms);
  REQUIRE_FALSE(w.cluster().the_node(routes.lax).keyspaces().has_claims());
  w.cluster().heal();
  REQUIRE(host.finish("the put"));
  w.go_on(1s);
  CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().keys() == 0);
}

} // namespace quorumd::sim
