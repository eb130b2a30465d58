#include "tests/sim/client_host.hpp"
#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <functional>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

coro::task<void> create_first_keyspace(client_host* h) {
  const client::keyspace_request r{.action = client::keyspace_action::create, .name = "k", .settings = {.open = true}};
  client::client& c = h->open("", admin_endpoint_of(h->nodes().leader()));
  const client::call_result answer = co_await c.call(r, h->clock().now() + 10s);
  CHECK(answer.has_value());
}

} // namespace

TEST_CASE("a new cluster gets its settings, although its first keyspace is created at the same time") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    plan p;
    p.seed = seed;
    p.load.keyspaces = p.group.groups = 1;
    p.log_worker = {.least = 10ms, .most = 60ms};
    p.group.initial.keep_for_ms = seed % 2 * 1000; // the settings then wait for a level too
    test_cluster w(p);
    w.go_on(prng(seed).between(0ms, 150ms));
    client_host host(w.clock(), w.cluster(), std::bind_front(&test_cluster::until, &w));
    host.spawn([&] { return create_first_keyspace(&host); });
    REQUIRE(host.finish("the keyspace"));
    w.go_on(1s);
    CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().settings() == p.group.initial);
  }
}

} // namespace quorumd::sim
