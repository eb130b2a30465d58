#include "daemon/node/raft/writes/write_path.hpp"

#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/group/group_rig.hpp"
#include "tests/daemon/node/raft_world.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node::test::write_path_test {
namespace {

using namespace std::chrono_literals;

/// The writes of one node. It leads alone after lead(); before, n2 leads if `soft` says so.
struct write_rig : raft_world {
  client_sink client;
  store_quota quota{state, *this};
  lone_cluster alone;
  time_stamps stamps{turns.loop, core, alone};
  write_path writes{turns, options, outside, core, soft, peers, stores, log, stamps};

  write_rig(std::in_place_t, const roster& members)
      : raft_world(members) {}
  explicit write_rig(const write_limits& limits = {}, std::size_t uncommitted_bytes_max = std::size_t{64} * 1024 * 1024)
      : raft_world(core_world::alone(), {.self = n1, .uncommitted_bytes_max = uncommitted_bytes_max}) {
    static_cast<write_limits&>(options) = limits;
  }

  void put(std::uint64_t id, const std::string& value = "value", std::uint32_t slot = 0,
           const std::string& key = "key") {
    writes.add({.to = {.sink = &client, .slot = slot, .id = id},
                .deadline = time.now() + 1s,
                .command = kv::encode_command(arena, kv::put{.key = key, .value = value})});
  }
  void write(const kv::command& c) {
    writes.add({.to = {.sink = &client},
                .deadline = time.now() + 1s,
                .command = kv::encode_command(arena, c),
                .grows = may_grow(c),
                .puts = count_puts(c)});
  }
  /// Returns whether any write has left the queue.
  bool commit_turn() {
    const bool any = turn() != 0;
    settle();
    queues.count_memory();
    return any;
  }
  void compact_all() {
    proposal p = kv::encode_command(arena, kv::compact{.revision = state.store().current(), .automatic = true});
    REQUIRE(core.propose({&p, 1}).has_value());
    settle();
    queues.count_memory();
  }
  /// Returns how many writes have left the queue.
  std::size_t turn() {
    const std::size_t before = writes.size();
    writes.propose();
    return before - writes.size();
  }
};

} // namespace

TEST_CASE("write path: a leader proposes the writes of a turn as one batch, and answers when they are applied") {
  write_rig r;
  r.lead();
  const log_index before = r.core.last_index();
  r.put(1);
  r.put(2);
  CHECK(r.turn() == 2);
  CHECK(r.core.last_index() == before + 2);
  CHECK(r.pending.size() == 2);
  CHECK(r.client.heard().empty());
  r.settle();
  CHECK(r.client.heard() == answers{"wrote 1", "wrote 2"});
  CHECK(r.writes.size() == 0);
}

TEST_CASE("write path: a follower forwards its writes, while the leader's stream has room") {
  write_rig r;
  r.soft = {.role = raft::role::follower, .leader = n2, .term = term(1)};
  r.put(1);
  CHECK(r.turn() == 0); // no stream stands
  r.transport.up = {n2};
  CHECK(r.turn() == 1);
  CHECK(r.transport.take<wire::forward_request>().size() == 1);
  r.transport.full = {n2};
  r.put(2);
  CHECK(r.turn() == 0);
  CHECK(r.writes.size() == 1);
}

// The bound keeps requests in their lanes, where clients take turns, and out of the log's queue, where they do not.
TEST_CASE("write path: no more bytes are on their way than allowed") {
  write_rig r({.ahead_bytes_max = 1000});
  r.lead();
  for (std::uint64_t id = 1; id <= 5; ++id) r.put(id, std::string(600, 'v'));
  CHECK(r.turn() == 2);
  CHECK(r.turn() == 0);
  CHECK(r.writes.due() == coro::time_point::max()); // nothing to do until they are applied
  r.settle();
  CHECK(r.writes.due() == coro::time_point());
  CHECK(r.turn() == 2);
}

TEST_CASE("write path: writes wait for the clients of the last batch, and leave without them when the time is over") {
  write_rig r;
  r.lead();
  std::uint64_t id = 0;
  const auto put = [&](int writes) {
    while (writes-- > 0) r.put(++id);
  };
  put(8);
  REQUIRE(r.turn() == 8);
  r.time.advance(1s);
  r.settle();
  put(2);
  CHECK(r.turn() == 0);
  put(6);
  CHECK(r.turn() == 8);
  r.settle();
  put(2);
  CHECK(r.turn() == 0);
  REQUIRE(r.writes.due() <= r.time.now() + batch_merger::usual_wait_max);
  r.time.advance(r.writes.due() - r.time.now());
  CHECK(r.turn() == 2);
}

TEST_CASE("write path: a turn is due for a blocked lane if the wait for other clients ends within a turn") {
  write_rig r({.bulk_ahead_bytes_max = 3000});
  r.lead();
  const std::string value(600, 'v');
  for (std::uint64_t id = 1; id <= 7; ++id) {
    r.writes.add({.to = {.sink = &r.client, .id = id},
                  .deadline = r.time.now() + 1s,
                  .command = kv::encode_command(r.arena, kv::put{.key = "key", .value = value}),
                  .bulk = true});
  }
  REQUIRE(r.turn() == 5);
  r.time.advance(10ms);
  r.settle();
  REQUIRE(r.turn() == 0);
  r.time.advance(batch_merger::usual_wait_max);
  CHECK(r.writes.due() == coro::time_point());
  CHECK(r.turn() == 2);
}

// Without that turn, followers would learn of the last commit only with the next heartbeat.
TEST_CASE("write path: a turn is due when an expected batch has not come") {
  write_rig r;
  r.lead();
  for (std::uint64_t id = 1; id <= 2; ++id) {
    r.time.advance(id == 1 ? 1s : 500us);
    r.put(id);
    r.turn();
    r.settle();
  }
  r.turn();
  CHECK(r.writes.due() == r.time.now() + 1ms);
  r.time.advance(1ms);
  r.turn();
  CHECK(r.writes.due() == coro::time_point::max());
}

TEST_CASE("write path: a leader raises the level unasked, and those of keyspaces and standbys only for such a write") {
  write_rig r;
  r.lead();
  const auto commit_raise = [&] {
    r.turn();
    r.turn();
    const auto raised = r.log.take<kv::raise_level>();
    REQUIRE(raised.size() == 1);
    proposal p = kv::encode_command(r.arena, raised[0]);
    REQUIRE(r.core.propose({&p, 1}).has_value());
    r.settle();
  };
  commit_raise();
  CHECK(kv::has_level(r.state.store(), kv::link_level));

  for (const std::uint16_t level : {kv::standby_level, kv::keyspace_level}) {
    CHECK_FALSE(kv::has_level(r.state.store(), level));
    r.writes.add({.to = {.sink = &r.client, .id = level},
                  .deadline = r.time.now() + 1s,
                  .command = kv::encode_command(r.arena, kv::put{.key = "first"}),
                  .level = level});
    commit_raise();
    CHECK(kv::has_level(r.state.store(), level));
    CHECK(r.turn() == 1);
  }
}

TEST_CASE("write path: a member with an older peer version holds the level back") {
  roster two;
  two.members.voters = {n1};
  two.members.learners = {n2};
  write_rig r(std::in_place, two);
  r.peers[n2].version = wire::peer_version_max - 1;
  r.lead();
  r.writes.add({.to = {.sink = &r.client, .id = 1},
                .deadline = r.time.now() + 1s,
                .command = kv::encode_command(r.arena, kv::put{.key = "new"}),
                .level = kv::level_max});
  CHECK(r.turn() == 1);
  CHECK(r.client.heard().at(0).contains("upgrade and start all members first"));
  CHECK(r.log.take<kv::raise_level>().empty());

  r.peers[n2].version = wire::peer_version_max;
  r.turn();
  CHECK(r.log.take<kv::raise_level>().size() == 1);
}

TEST_CASE("write path: a write that needs a feature holds up only its lane, and a question needs no entry") {
  write_rig r;
  r.lead();
  for (const std::uint32_t id : {1U, 2U})
    r.writes.add({.to = {.sink = &r.client, .slot = id, .id = id},
                  .deadline = r.time.now() + 1s,
                  .command = kv::encode_command(r.arena, kv::grant_lease{.ttl_s = 9}),
                  .question = id == 2,
                  .level = kv::lease_level});
  r.put(3);
  CHECK(r.turn() == 2);
  CHECK(r.stores.questions == std::vector<std::uint64_t>{2});
  proposal raise = kv::encode_command(r.arena, r.log.take<kv::raise_level>().at(0));
  REQUIRE(r.core.propose({&raise, 1}).has_value());
  r.settle();
  CHECK(r.turn() == 1);
  r.settle();
  CHECK(r.client.heard() == answers{"wrote 3", "wrote 1"});
}

// An applied command must be answered, whether its client reads or not.
TEST_CASE("write path: a write that waits for uncommitted entries keeps its turn among the keyspaces") {
  write_rig r({}, 2048);
  r.lead();
  r.put(1);
  REQUIRE(r.turn() == 1);
  const std::string large(3000, 'v');
  r.writes.add({.to = {},
                .deadline = r.time.now() + 1s,
                .command = kv::encode_command(r.arena, kv::put{.key = "k", .value = large}),
                .keyspace = kv::keyspace_id(2)});
  CHECK(r.turn() == 0);
  r.put(2);
  CHECK(r.turn() == 0);
  CHECK(r.writes.due() != coro::time_point());
  r.settle();
  CHECK(r.turn() == 1);
  CHECK(r.core.uncommitted_bytes() > large.size());
}

TEST_CASE("write path: a write with a large reply waits for room, and reserves it") {
  write_rig r;
  r.lead();
  r.put(9, std::string(5000, 'v'));
  r.turn();
  r.settle();
  CHECK(r.client.heard() == answers{"wrote 9"});
  r.client.room = false;
  r.writes.add({.to = {.sink = &r.client, .id = 1},
                .deadline = r.time.now() + 1s,
                .command = kv::encode_command(r.arena, kv::put{.key = "key", .value = "new", .prev_kv = true}),
                .answers = true});
  r.turn();
  CHECK(r.writes.size() == 1);
  r.client.room = true;
  r.turn();
  CHECK(r.writes.size() == 0);
  CHECK(r.client.reserved >= 5000);
}

TEST_CASE("write path: writes beyond the store's quota are refused, and then the alarm stands") {
  write_rig r;
  r.lead();
  constexpr std::uint64_t quota = 2 * kv::history_bytes_least;
  r.writes.add({.to = {.sink = &r.client, .id = 1},
                .deadline = r.time.now() + 1s,
                .command = kv::encode_command(
                    r.arena, kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = quota}),
                .grows = false});
  r.turn();
  r.settle();
  CHECK(r.client.heard() == answers{"wrote 1"});
  std::size_t value_bytes = 0;
  SUBCASE("small values") {
    value_bytes = 4096;
  }
  SUBCASE("large values") {
    value_bytes = quota / 6;
  }
  const std::uint64_t count = quota / value_bytes + 2;
  for (std::uint64_t id = 1; id <= count; ++id) r.put(id, std::string(value_bytes, 'v'), 0, "key" + std::to_string(id));
  while (r.commit_turn()) r.compact_all(); // a new key leaves a little history too
  const answers all = r.client.heard();
  REQUIRE(all.size() == count);
  CHECK(std::ranges::count_if(all, [](const std::string& a) { return a.contains("the store holds"); }) >= 2);
  CHECK(r.quota.is_full()); // the alarm
  CHECK(r.state.store().stored_bytes() < quota + quota / 20);
  CHECK(r.failures_counted == 0);
}

TEST_CASE("write path: writes that only might fill the store wait for those ahead, and are not refused") {
  write_rig r;
  r.lead();
  constexpr std::uint64_t quota = 2 * kv::history_bytes_least;
  r.writes.add({.to = {},
                .deadline = r.time.now() + 1s,
                .command = kv::encode_command(
                    r.arena, kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = quota}),
                .grows = false});
  r.turn();
  r.settle();
  const std::string value(quota / 3, 'v');
  const kv::txn never{.compares = {}, .success = {}, .failure = {{kv::put{.key = "key", .value = value}}}};
  for (std::uint64_t id = 1; id <= 4; ++id)
    r.writes.add({.to = {.sink = &r.client, .id = id},
                  .deadline = r.time.now() + 1s,
                  .command = kv::encode_command(r.arena, never)});
  while (r.turn() != 0) r.settle();
  CHECK(r.client.heard() == answers{"wrote 1", "wrote 2", "wrote 3", "wrote 4"});
}

TEST_CASE("write path: small writes with a large effect stay within quota and memory, and wait for compactions") {
  write_rig r;
  r.lead();
  r.log.is_current = true;
  constexpr std::uint64_t limit = 4 * kv::history_bytes_least;
  SUBCASE("the quota") {
    r.write(kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = limit});
    r.commit_turn();
    (void)r.client.heard();
  }
  SUBCASE("the memory") {
    r.queues.memory().fit_to("n1", 3 * limit);
  }
  const std::string value(100'000, 'v');
  const kv::put copy{.key = "key", .ignore_value = true};
  r.write(kv::put{.key = "key", .value = value}); // it is not applied when the first copies are admitted
  for (int i = 0; i < 100; ++i) {
    r.write(copy);
    r.write(kv::txn{
        .compares = {}, .success = {{kv::txn{.compares = {}, .success = {{copy}}, .failure = {}}}}, .failure = {}});
  }
  for (int compactions = 0; r.writes.size() != 0; ++compactions) {
    REQUIRE(compactions < 10);
    while (r.commit_turn()) REQUIRE(r.state.store().stored_bytes() < limit + 2 * value.size());
    r.compact_all();
    if (r.writes.size() != 0) CHECK(r.writes.due() == coro::time_point());
  }
  CHECK(r.client.heard() == answers(201, "wrote 0"));
}

TEST_CASE("write path: tiny keys count with their overhead") {
  write_rig r;
  r.lead();
  constexpr std::uint64_t quota = 2 * kv::history_bytes_least;
  r.write(kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = quota});
  r.commit_turn();
  for (int i = 0; i < 30'000; ++i) r.write(kv::put{.key = std::to_string(i)});
  while (r.commit_turn()) REQUIRE(r.state.store().stored_bytes() < quota + 1000);
  CHECK(r.state.store().stored_bytes() > quota - 1000);
}

TEST_CASE("write path: a new leader copies no value before it knows the values of earlier leaders") {
  write_rig r;
  r.lead();
  r.write(kv::put{.key = "key", .ignore_value = true});
  CHECK(r.turn() == 0);
  r.log.is_current = true;
  CHECK(r.turn() == 1);
}

TEST_CASE("write path: a transaction whose copies exceed the memory is refused") {
  write_rig r;
  r.lead();
  r.log.is_current = true;
  const std::vector<std::string> keys{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"};
  kv::txn copies;
  for (const std::string& key : keys) {
    r.write(kv::put{.key = key, .value = std::string(kv::history_bytes_least, 'v')});
    r.commit_turn();
    copies.success.push_back({kv::put{.key = key, .ignore_value = true}});
  }
  (void)r.client.heard();
  for (const std::uint64_t capacity_mib : {20U, 30U}) {
    r.queues.memory().fit_to("n1", 3 * capacity_mib << 20U);
    r.write(copies);
    r.commit_turn();
  }
  const answers all = r.client.heard();
  REQUIRE(all.size() == 2);
  CHECK(all[0].contains("would copy 12 MiB"));
  CHECK(all[1] == "wrote 0");
}

TEST_CASE("write path: a write ends at its deadline, and earlier if no leader is found") {
  write_rig r;
  const auto add = [&](std::uint64_t id, coro::duration leader_by) {
    r.writes.add({.to = {.sink = &r.client, .id = id},
                  .deadline = r.time.now() + 100ms,
                  .leader_by = r.time.now() + leader_by,
                  .command = kv::encode_command(r.arena, kv::put{.key = "k", .value = "v"})});
  };
  add(1, 20ms);
  add(2, 200ms);
  r.writes.expire(r.time.now() + 20ms);
  CHECK(r.client.heard() == answers{failure(1, request_errc::no_quorum)});
  r.soft = {.role = raft::role::follower, .leader = n2, .term = term(1)};
  r.transport.up = {n2};
  r.writes.expire(r.time.now() + 100ms);
  CHECK(r.client.heard() == answers{failure(2, request_errc::timeout)});
  CHECK(r.failures_counted == 2);
}

TEST_CASE("write path: writes that the core refuses wait, and keep their order") {
  write_rig r;
  r.soft = {.role = raft::role::leader, .leader = n1, .term = term(1), .serving = true}; // it led a moment ago
  r.put(1);
  r.put(2);
  CHECK(r.turn() == 0);
  r.lead();
  CHECK(r.turn() == 0); // until retry()
  r.on_loop([&r] { r.writes.retry(); });
  CHECK(r.turn() == 2);
  r.settle();
  CHECK(r.client.heard() == answers{"wrote 1", "wrote 2"});
}

} // namespace quorumd::node::test::write_path_test
