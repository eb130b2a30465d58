#include "tests/sim/client_host.hpp"
#include "tests/sim/create_keyspace.hpp"
#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <functional>

namespace quorumd::sim::first_settings_test {

using namespace std::chrono_literals;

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
    host.spawn([&] { return create_keyspace(&host, "k"); });
    REQUIRE(host.finish("the keyspace"));
    w.go_on(1s);
    CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().settings() == p.group.initial);
  }
}

TEST_CASE("a change of one setting at a cluster's start keeps the other configured values") {
  plan p;
  p.seed = 1;
  p.group.initial = {.history_bytes_max = 2 << 20, .quota_bytes = 8 << 20, .keep_for_ms = 1000};
  test_cluster w(p);
  const kv::store& store = w.cluster().the_node(w.cluster().leader()).the_keyspace().store();
  REQUIRE_FALSE(store.settings());
  w.add(kv::configure{.keep_revisions = 77});
  SUBCASE("at the leader") {
    w.submit();
  }
  SUBCASE("at a follower") {
    w.submit_to(w.follower());
  }
  REQUIRE(w.until([&] { return w.answered() == 1; }, 1s));
  p.group.initial.keep_revisions = 77;
  CHECK(store.settings() == p.group.initial);
  CHECK_FALSE(store.is_lenient());
}

TEST_CASE("a leader that enforces its settings sets the limit of age in a new cluster") {
  plan p;
  p.seed = 1;
  p.group.enforces_settings = true;
  p.group.initial.keep_for_ms = 1000;
  test_cluster w(p);
  w.go_on(2s);
  for (const node_id id : w.cluster().ids()) {
    const kv::store& store = w.cluster().the_node(id).the_keyspace().store();
    CHECK(store.settings() == p.group.initial);
    CHECK(kv::has_level(store, kv::link_level));
    CHECK_FALSE(kv::has_level(store, kv::keyspace_level));
  }
}

TEST_CASE("a new leader that enforces its settings does not undo a change that it has acknowledged") {
  plan p;
  p.seed = 1;
  p.group.enforces_settings = true;
  test_cluster w(p);
  w.go_on(1s);
  const node_id former = w.cluster().leader();
  w.cluster().crash(former, false, 1h, "for an election");
  REQUIRE(w.until([&] { return w.cluster().leader() && w.cluster().leader() != former; }, 10s));
  w.add(kv::configure{.keep_revisions = 77});
  w.submit();
  w.go_on(1s);
  CHECK(w.answered() == 1);
  CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().settings()->keep_revisions == 77);
}

} // namespace quorumd::sim::first_settings_test
