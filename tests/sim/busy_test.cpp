#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Whole nodes on virtual time: members that are busy, or have just started.
namespace quorumd::sim::busy_test {
namespace {

using namespace std::chrono_literals;

constexpr lease_id held_lease(7);
constexpr lease_id idle_lease(8);

plan with_slow_visits(std::uint64_t seed = 1) {
  plan p;
  p.seed = seed;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.visit_cost = 20us;
  return p;
}

void finish_batch(test_cluster& w, coro::duration within = 5s) {
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, within));
  REQUIRE_MESSAGE(w.failures() == 0, w.last_failure());
}

void put_many_keys(test_cluster& w) {
  for (int i = 0; i < 1000; ++i) w.add(kv::put{.key = "many/" + std::to_string(i), .value = "v", .lease = {}});
  finish_batch(w);
}

/// Adds transactions that take at least that long to apply. Each compares all keys of put_many_keys().
void add_slow_entries(test_cluster& w, coro::duration time) {
  kv::txn t;
  t.compares.push_back({.key = "many/", .range_end = "many0", .relation = kv::compare_relation::greater, .value = {}});
  t.success.push_back({kv::put{.key = "n", .value = "v", .lease = {}}});
  for (auto left = time / 20ms; left != 0; --left) w.add(t);
}

void grant_both_leases(test_cluster& w) {
  for (const lease_id id : {held_lease, idle_lease}) {
    w.cluster().changes().leases().asked(id.value(), 3s, w.clock().now());
    w.add(kv::grant_lease{.id = id, .ttl_s = 3});
  }
  finish_batch(w);
}

bool stands(test_cluster& w, lease_id id) {
  return w.cluster().changes().leases().stands(id.value());
}

/// A client with a connection of its own. It renews held_lease, one request at a time.
class lease_holder final : private node::reply_sink {
 public:
  lease_holder(test_cluster& w, node_id at)
      : world_(w)
      , at_(at) {}

  /// Returns the TTL of the answer; nothing if the renewal has failed.
  std::optional<std::int64_t> renew() {
    const coro::time_point asked = world_.clock().now();
    lease_checker& leases = world_.cluster().changes().leases();
    leases.renewing(held_lease.value(), asked + 60s);
    const kv::command question = kv::lease_question{.what = kv::lease_question::kind::renew, .id = held_lease};
    std::vector<node::write_request> batch;
    batch.push_back({.to = {.sink = this},
                     .deadline = asked + 60s,
                     .command = kv::encode_command(arena_, question),
                     .grows = false,
                     .question = true,
                     .level = kv::lease_level});
    waits_ = true;
    world_.cluster().the_node(at_).the_group().submit(batch);
    REQUIRE(world_.until([this] { return !waits_; }, 61s));
    longest_wait = std::max(longest_wait, world_.clock().now() - asked);
    return ttl_s_;
  }
  /// Renews once a second. False as soon as a renewal fails, or finds no lease.
  bool renew_for(coro::duration time) {
    for (const auto end = world_.clock().now() + time; world_.clock().now() < end; world_.go_on(1s))
      if (renew() != 3) return false;
    return true;
  }

  coro::duration longest_wait{};

 private:
  void wrote(const node::reply_to&, const kv::result<kv::reply>& r) override {
    waits_ = false;
    ttl_s_ = std::get<kv::lease_answer>(r.value().body).ttl_s;
  }
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override { FAIL_CHECK("not a read"); }
  void failed(const node::reply_to&, node::request_errc, std::string_view) override {
    waits_ = false;
    ttl_s_.reset();
  }
  void flush() override {}

  test_cluster& world_;
  const node_id at_;
  chunk_arena arena_;
  bool waits_ = false;
  std::optional<std::int64_t> ttl_s_;
};

node::member_answer change_members(test_cluster& w, const client::member_change& c) {
  std::optional<node::member_answer> answer;
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& k) {
    k.cluster().administration().members->change(c, node::at_follower::forward, node::of_the_member(), k.now() + 5s,
                                                 [&](const node::member_answer& a) { answer = a; });
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 10s));
  return answer.value();
}

node::member_answer transfer_to(test_cluster& w, node_id to) {
  std::optional<node::member_answer> answer;
  const auto done = [&](const node::member_answer& a) { answer = a; };
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& k) {
    auto& members = *k.cluster().administration().members;
    members.transfer_leadership({name_of(to)}, node::at_follower::refuse, {}, k.now() + 2s, done);
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 5s));
  return answer.value();
}

client::member_change higher_priority_for(node_id id) {
  return {.action = client::member_action::update, .members = {{.name = name_of(id), .priority = 80}}};
}

/// A follower has restarted, and needs ten seconds to replay its log.
struct replay_world : test_cluster {
  explicit replay_world(std::uint64_t seed)
      : test_cluster(with_slow_visits(seed)) {
    go_on(1s);
    put_many_keys(*this);
    add_slow_entries(*this, 10s);
    finish_batch(*this, 60s);
    add(kv::put{.key = "last", .value = "v", .lease = {}}); // its write saves the commit index
    finish_batch(*this);
    go_on(1s);
    leader = cluster().leader();
    replayer = follower();
    sound = node_id(6 - leader.value() - replayer.value());
    cluster().stop(replayer, 1s, 10ms);
    REQUIRE(until([this] { return cluster().starts(replayer) == 2 && cluster().up(replayer); }, 5s));
    go_on(1s);
    REQUIRE(replays());
  }

  bool replays() { return cluster().the_node(replayer).the_group().queues().applied() < cluster().recovered(replayer); }
  /// Writes and reads at the sound member until the replay ends. Returns the longest time for both.
  coro::duration longest_wait() {
    coro::duration longest{};
    while (replays()) {
      const coro::time_point asked = clock().now();
      add(kv::put{.key = "key", .value = "value", .lease = {}});
      add(kv::range_request{.key = "key"});
      submit_to(sound);
      const auto is_answered = [this] {
        has_led = has_led || cluster().leader() == replayer;
        return all_answered();
      };
      REQUIRE(until(is_answered, 30s));
      longest = std::max(longest, clock().now() - asked);
      go_on(20ms);
    }
    return longest;
  }

  node_id leader;
  node_id replayer;
  node_id sound;
  bool has_led = false; ///< the replayer, while a request waited
};

} // namespace

// --- renewals ---

TEST_CASE("renewals are answered at once behind slow transactions, and a lease without them ends") {
  for (const bool at_leader : {true, false}) {
    CAPTURE(at_leader);
    test_cluster w(with_slow_visits());
    put_many_keys(w);
    grant_both_leases(w);
    add_slow_entries(w, 8s);
    w.submit();
    lease_holder holder(w, at_leader ? w.cluster().leader() : w.follower());
    CHECK(holder.renew_for(6s));
    CHECK(!w.all_answered());
    CHECK(holder.renew_for(6s));
    CHECK(holder.longest_wait < 1200ms); // a follower that lags keeps an answer for up to a second
    CHECK(stands(w, held_lease));
    CHECK(!stands(w, idle_lease));
  }
}

TEST_CASE("a renewal does not pass the revocation of its lease") {
  test_cluster w(with_slow_visits());
  put_many_keys(w);
  grant_both_leases(w);
  add_slow_entries(w, 1s);
  w.add(kv::revoke_lease{held_lease});
  w.submit();
  w.go_on(200ms);
  CHECK(lease_holder(w, w.cluster().leader()).renew() == -1);
}

TEST_CASE("a lease lasts while its first renewal after an election waits for the log") {
  test_cluster w(with_slow_visits());
  put_many_keys(w);
  grant_both_leases(w);
  REQUIRE(transfer_to(w, w.follower()).error == node::request_errc::none);
  w.go_on(500ms); // for a checkpoint
  add_slow_entries(w, 8s);
  w.submit();
  w.go_on(100ms);
  lease_holder holder(w, w.cluster().leader());
  CHECK(holder.renew_for(12s));
  CHECK(holder.longest_wait > 3s);
  CHECK(!stands(w, idle_lease));
}

TEST_CASE("renewals pass the writes that wait for paused disks") {
  for (const bool at_leader : {true, false}) {
    CAPTURE(at_leader);
    plan p = with_slow_visits();
    p.group.ahead_bytes_max = 10'000;
    test_cluster w(p);
    grant_both_leases(w);
    const node_id at = at_leader ? w.cluster().leader() : w.follower();
    for (const node_id id : w.cluster().ids()) w.cluster().slow_disk_for_good(id, 8s);
    for (int i = 0; i < 3; ++i) w.add(kv::put{.key = "big", .value = std::string(10'000, 'v'), .lease = {}});
    w.submit_to(at);
    lease_holder holder(w, at);
    CHECK(holder.renew_for(6s));
    CHECK(!w.all_answered());
    CHECK(holder.longest_wait < 100ms);
  }
}

// The renewals stay in the sockets, and arrive a moment after the stall.
TEST_CASE("the time of leases stands still while the leader stalls") {
  plan p = with_slow_visits();
  p.nodes = 1;
  test_cluster w(p);
  grant_both_leases(w);
  const node_id leader = w.cluster().leader();
  SUBCASE("its process is paused") {
    w.cluster().pause(leader, 8s);
    w.go_on(8s);
  }
  SUBCASE("its disk is paused") {
    w.cluster().slow_disk_for_good(leader, 8s);
    w.add(kv::put{.key = "key", .value = "value", .lease = {}});
    w.submit();
    w.go_on(100ms);
    w.cluster().slow_disk_for_good(leader, 1ms);
    REQUIRE(w.until([&] { return w.all_answered(); }, 10s));
  }
  w.go_on(500ms);
  CHECK(lease_holder(w, leader).renew_for(3s));
  CHECK(!stands(w, idle_lease));
}

// --- a long replay ---

TEST_CASE("a leader that stops does not hand over to a member that replays its log") {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    replay_world w(seed);
    w.cluster().stop(w.leader, 10s, 10'000h);
    CHECK(w.longest_wait() < 500ms);
    CHECK(!w.has_led);
  }
}

TEST_CASE("a member that replays its log and wins an election hands over") {
  bool has_won = false;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    replay_world w(seed);
    w.cluster().crash(w.leader, false, 10'000h, "for an election");
    REQUIRE(w.until([&] { return !w.core(w.sound).soft().leader; }, 1s));
    w.cluster().pause(w.sound, 200ms); // so the other one campaigns first
    CHECK(w.longest_wait() < 1500ms);
    has_won = has_won || w.has_led;
  }
  CHECK(has_won);
}

TEST_CASE("a member that replays its log gets the leadership afterwards, by its priority or by request") {
  replay_world w(1);
  CHECK(transfer_to(w, w.replayer).text.contains("is still applying its log"));
  REQUIRE(change_members(w, higher_priority_for(w.replayer)).error == node::request_errc::none);
  CHECK(w.longest_wait() < 500ms);
  CHECK(!w.has_led);
  CHECK(w.until([&] { return w.cluster().leader() == w.replayer; }, 10s));
}

TEST_CASE("members that all replay their logs elect a leader") {
  replay_world w(1);
  for (const node_id id : {w.leader, w.sound}) w.cluster().crash(id, false, 10ms, "for a replay");
  w.go_on(1s);
  w.add(kv::put{.key = "key", .value = "value", .lease = {}});
  w.submit_to(w.replayer);
  REQUIRE(w.until([&] { return w.all_answered(); }, 15s));
  CHECK(w.failures() == 0);
}

// --- the first start ---

TEST_CASE("a new cluster that lacks a member takes the first use of each feature") {
  plan p = with_slow_visits();
  p.group.initial.keep_for_ms = 60'000;
  const node_id absent(3);
  test_cluster w(p, 10s, [&](cluster& c) { c.crash(absent, false, 10'000h, "it never starts"); });
  w.go_on(3s);
  CHECK(w.cluster().the_node(w.cluster().leader()).the_keyspace().store().settings() == p.group.initial);
  w.add(kv::auth_command{kv::add_user{.name = "zoe", .password = {}}});
  grant_both_leases(w);
  const node::member_answer changed = change_members(w, higher_priority_for(w.cluster().leader()));
  CHECK_MESSAGE(changed.error == node::request_errc::none, changed.text);
}

TEST_CASE("the only voter leads without an election timeout, at each start") {
  plan p = with_slow_visits();
  p.nodes = 1;
  p.group.raft.election_ticks = 500;
  test_cluster w(p, 1s);
  const node_id only = w.cluster().leader();
  w.cluster().crash(only, false, 10ms, "for a second start");
  CHECK(w.until([&] { return w.cluster().starts(only) == 2 && w.cluster().leader(); }, 1s));
}

} // namespace quorumd::sim::busy_test
