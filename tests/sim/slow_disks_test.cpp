#include "daemon/health/assessment.hpp"
#include "daemon/node/control/control_plane.hpp"
#include "tests/sim/client_host.hpp"
#include "tests/sim/create_keyspace.hpp"
#include "tests/sim/keyspaces/group_checker.hpp"
#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

// Disks whose syncs take longer than an election timeout, or than a leader's disk may stall.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

plan with_syncs_of(coro::duration sync) {
  plan p;
  p.seed = 1;
  p.log_worker = {.least = sync, .most = sync, .pause_part = 1}; // a later write waits for a whole sync
  return p;
}

/// The number of puts, sent one after another, that are acknowledged in the time.
std::uint64_t acknowledged(test_cluster& w, std::uint64_t puts, coro::duration time) {
  const coro::time_point end = w.clock().now() + time;
  const std::uint64_t before = w.answered();
  while (w.answered() - before < puts && w.clock().now() < end) {
    if (w.all_answered() && w.cluster().leader()) {
      w.add(kv::put{.key = "k", .value = "v", .lease = {}});
      w.submit();
    }
    w.go_on(10ms);
  }
  return w.answered() - before;
}

/// Whether a leader has committed an entry of its term.
bool served(test_cluster& w) {
  const node_id leader = w.cluster().leader();
  return leader && w.core(leader).soft().serving;
}

bool leads_both_groups(test_cluster& w, node_id id) {
  return std::ranges::count_if(replicas_of(w.cluster().the_node(id)),
                               [](const replica& r) { return r.core.soft().serving; }) == 2;
}

term newest_term(test_cluster& w) {
  term newest;
  for (const node_id id : w.cluster().ids()) newest = std::max(newest, w.core(id).hard().term);
  return newest;
}

std::string verdict_at(test_cluster& w, node_id asked) {
  std::string text;
  w.cluster().the_node(asked).call([&](node::keyspace& k) {
    k.cluster().collect_status([&](const std::vector<client::status_row>& rows) { text = health::verdict_of(rows); });
  });
  REQUIRE(w.until([&] { return !text.empty(); }, 2s));
  return text;
}

std::string verdict_at_leader(test_cluster& w) {
  return verdict_at(w, w.cluster().leader());
}

node::member_answer change_at_leader(test_cluster& w, const client::member_change& c) {
  std::optional<node::member_answer> answer;
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& k) {
    k.cluster().administration().members->change(c, node::at_follower::forward, node::of_the_member(), k.now() + 5s,
                                                 [&](const node::member_answer& a) { answer = a; });
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 10s));
  return answer.value();
}

/// Whether the leader refuses to remove the third member, because of follower().
bool keeps_sound_follower(test_cluster& w) {
  const node_id sound(6 - w.follower().value() - w.cluster().leader().value());
  const client::member_change c{.action = client::member_action::remove, .members = {{.name = name_of(sound)}}};
  return change_at_leader(w, c).text.contains("log lags");
}

} // namespace

TEST_CASE("members with equally slow disks serve slowly and keep their leader") {
  for (const coro::duration sync : {650ms, 1500ms}) {
    CAPTURE(sync / 1ms);
    test_cluster w(with_syncs_of(sync), 60s);
    REQUIRE(w.until([&] { return served(w); }, 20 * sync));
    const term before = newest_term(w);
    CHECK(acknowledged(w, 8, 20 * sync) == 8);
    CHECK(newest_term(w) == before);
  }
}

TEST_CASE("members with slow disks soon elect one with a fast disk, and it stays leader") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    plan p = with_syncs_of(650ms);
    p.seed = seed;
    p.fast_disks = 1;
    test_cluster w(p, 60s);
    CHECK(acknowledged(w, 8, 30s) == 8);
    CHECK(newest_term(w) < term(10));
    const term before = newest_term(w);
    w.go_on(20s);
    CHECK(newest_term(w) == before);
  }
}

TEST_CASE("beside a witness, one member gets all groups although a partition meets a slow election") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    constexpr coro::duration sync = 1500ms;
    plan p;
    p.seed = seed;
    p.first_witness = true;
    p.load.keyspaces = p.group.groups = 2;
    p.group.time_interval = 5 * sync;
    p.wal.segment_bytes = p.wal.reserve_bytes = 262144;
    test_cluster w(p);
    w.go_on(1s);
    client_host host(w.clock(), w.cluster(), std::bind_front(&test_cluster::until, &w));
    for (const char* name : {"k0", "k1"}) {
      host.spawn([&] { return create_keyspace(&host, name); });
      REQUIRE(host.finish("the keyspaces"));
    }
    const auto are_together = [&] { return leads_both_groups(w, node_id(1)) || leads_both_groups(w, node_id(2)); };
    REQUIRE(w.until(are_together, 20s));
    for (const node_id id : w.cluster().ids())
      w.cluster().the_process(id).set_log_worker({.least = sync * 4 / 5, .most = sync, .pause_part = 1});
    REQUIRE(acknowledged(w, 1, 10 * sync) == 1);
    w.go_on(2 * sync);

    node::node& leader = w.cluster().the_node(w.cluster().leader());
    leader.call([&leader](node::keyspace&) {
      leader.the_control_plane().admin().transfer({}, leader.group_loop().now() + 2s,
                                                  [](const node::member_answer&) {});
    });
    REQUIRE(w.until([&] { return !are_together(); }, 2s));
    w.cluster().network().block(1, 2);
    w.cluster().network().block(2, 1);
    CHECK(w.until(are_together, 40s));
  }
}

TEST_CASE("a leader whose disk hangs is replaced within two seconds by a member with a working disk") {
  plan p;
  p.seed = 1;
  test_cluster w(p);
  w.go_on(1s);
  const node_id leader = w.cluster().leader();
  w.cluster().the_process(leader).set_log_worker({.least = 100s, .most = 100s});
  w.add(kv::put{.key = "k", .value = "v", .lease = {}});
  w.submit();
  CHECK(w.until([&] { return w.cluster().leader() != leader && served(w); }, 2s));
}

TEST_CASE("`status` does not count on a follower whose disk falls behind") {
  plan p = with_syncs_of(1ms);
  p.wal.batch_bytes_max = 4096;
  test_cluster w(p);
  w.go_on(1s);
  coro::duration sync = 1s;
  SUBCASE("it is slow") {}
  SUBCASE("it hangs") {
    sync = 30s;
  }
  w.cluster().slow_disk_for_good(w.follower(), sync);
  const std::string value(3000, 'v');
  for (int i = 0; i != 20; ++i) w.add(kv::put{.key = "k", .value = value, .lease = {}});
  w.submit();
  w.go_on(8s);
  REQUIRE(w.answered() == 20);
  CHECK(verdict_at_leader(w).starts_with("degraded: The disk of " + name_of(w.follower()) + " does not keep up"));
  CHECK(verdict_at_leader(w).ends_with("cannot lose a voter"));
  CHECK(keeps_sound_follower(w));
  w.cluster().heal();
  w.go_on(30s);
  CHECK(verdict_at_leader(w).starts_with("healthy"));
}

TEST_CASE("`status` does not count on a follower whose backlog waits at the leader") {
  plan p = with_syncs_of(1ms);
  p.group.raft.append_bytes_max = p.group.raft.inflight_bytes_max = 4096;
  test_cluster w(p);
  w.go_on(1s);
  const node_id slow = w.follower();
  w.cluster().slow_disk_for_good(slow, 1s);
  const std::string value(3000, 'v');
  for (int i = 0; i != 60; ++i) w.add(kv::put{.key = "k", .value = value, .lease = {}});
  w.submit();
  w.go_on(2s);
  REQUIRE(w.answered() == 60);
  CHECK(verdict_at_leader(w).starts_with("healthy"));
  w.go_on(5s);
  for (const node_id asked : w.cluster().voters()) {
    CHECK(verdict_at(w, asked).starts_with("degraded: " + name_of(slow) + " lags."));
    CHECK(verdict_at(w, asked).ends_with("cannot lose a voter"));
  }
  const node_id sound(6 - slow.value() - w.cluster().leader().value());
  SUBCASE("the other follower stops") {
    w.cluster().crash(sound, false, 5s, "the test stops it");
    w.go_on(1s);
    CHECK(verdict_at_leader(w).starts_with("unavailable: " + name_of(slow) + " lags."));
  }
  SUBCASE("both other members restart") {
    REQUIRE(acknowledged(w, 1, 1s) == 1); // the logs now hold the commit index of the large writes
    for (const node_id id : {sound, w.cluster().leader()}) w.cluster().crash(id, false, 100ms, "the test restarts it");
    w.go_on(3s);
    REQUIRE(served(w));
    CHECK(verdict_at_leader(w).starts_with("degraded: " + name_of(slow) + " lags."));
  }
  w.cluster().heal();
  w.go_on(10s);
  CHECK(verdict_at_leader(w).starts_with("healthy"));
}

TEST_CASE("an idle cluster refuses a removal that counts on a hung disk") {
  plan p = with_syncs_of(1ms);
  p.group.raft.disk_stall_ticks = 100'000; // the leader stays
  test_cluster w(p);
  w.go_on(1s);
  node_id hung = w.follower();
  SUBCASE("a follower's") {}
  SUBCASE("the leader's") {
    hung = w.cluster().leader();
  }
  w.cluster().slow_disk_for_good(hung, 20s);
  CHECK(keeps_sound_follower(w));
  CHECK(acknowledged(w, 1, 1s) == 1);
  w.cluster().heal();
  w.go_on(30s);
}

TEST_CASE("a change of the voters shows during its probe, and a transfer cannot skip the probe") {
  test_cluster w(with_syncs_of(1ms));
  w.go_on(1s);
  bool transfers = false;
  SUBCASE("alone") {}
  SUBCASE("during a transfer") {
    transfers = true;
  }
  std::optional<wire::request_errc> outcome;
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& k) {
    node::member_service& members = *k.cluster().administration().members;
    if (transfers)
      members.transfer_leadership({}, node::at_follower::refuse, {}, k.now() + 1s, [](const node::member_answer&) {});
    const client::member_change c{.action = client::member_action::demote,
                                  .members = {{.name = name_of(w.follower())}}};
    members.change(c, node::at_follower::refuse, {}, k.now() + 1s,
                   [&](const node::member_answer& a) { outcome = a.error; });
    CHECK(k.cluster().members().changing != transfers);
  });
  w.go_on(2s);
  CHECK(outcome == (transfers ? wire::request_errc::not_applied : wire::request_errc::none));
}

TEST_CASE("`status` remembers a very slow disk between two writes, until it has recovered") {
  test_cluster w(with_syncs_of(1ms));
  w.go_on(1s);
  w.cluster().slow_disk_for_good(w.follower(), 7s);
  REQUIRE(acknowledged(w, 1, 1s) == 1);
  w.go_on(5s);
  for (int second = 0; second != 30; ++second) {
    w.go_on(1s);
    CHECK(verdict_at_leader(w).starts_with("degraded"));
  }
  REQUIRE(w.core(w.follower()).persisted_index() == w.core(w.cluster().leader()).last_index());
  CHECK(keeps_sound_follower(w));
  w.cluster().heal();
  w.go_on(10s);
  CHECK(verdict_at_leader(w).starts_with("healthy"));
}

TEST_CASE("small writes do not starve one that needs all room for uncommitted entries") {
  plan p = with_syncs_of(50ms);
  p.group.raft.uncommitted_bytes_max = 2048;
  test_cluster w(p);
  w.go_on(1s);
  const std::string value(3000, 'v');
  for (int i = 0; i != 100; ++i) {
    w.add(kv::put{.key = "small", .value = "v", .lease = {}});
    w.submit_to(w.follower()); // so the leader takes them for another client's
    w.go_on(20ms);
    if (i != 20) continue;
    REQUIRE(w.core(w.cluster().leader()).uncommitted_bytes() != 0);
    w.add(kv::put{.key = "large", .value = value, .lease = {}});
    w.submit();
  }
  CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().keys() == 2);
}

TEST_CASE("a preferred member whose volume was full a moment ago does not lead yet") {
  plan p = with_syncs_of(1ms);
  p.wal.segment_bytes = p.wal.reserve_bytes = 16384;
  test_cluster w(p);
  w.go_on(1s);
  const node_id preferred = w.follower();
  const storage::wal& log = w.cluster().the_node(preferred).log();
  w.cluster().fill_disk(preferred, 1h);
  for (int i = 0; i != 1000 && log.accepting_puts(); ++i) acknowledged(w, 1, 1s);
  REQUIRE_FALSE(log.accepting_puts());
  w.cluster().heal();
  client::member_change c{.action = client::member_action::update, .members = {{.name = name_of(preferred)}}};
  c.members[0].priority = client::priority_most;
  REQUIRE(change_at_leader(w, c).error == node::request_errc::none);
  const auto leads = [&] { return w.cluster().leader() == preferred; };
  CHECK_FALSE(w.until(leads, 9s));
  CHECK(w.until(leads, 20s));
}

} // namespace quorumd::sim
