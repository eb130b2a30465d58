#include "daemon/node/keyspace/upkeep/cluster_settings.hpp"
#include "daemon/node/keyspace/upkeep/history_limits.hpp"
#include "daemon/node/keyspace/upkeep/session_time.hpp"
#include "tests/daemon/node/fake_heap.hpp"
#include "tests/daemon/node/members_world.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace quorumd::node::test::upkeep_test {
namespace {
using namespace std::chrono_literals;
} // namespace

// Later configuration files may say anything: the cluster's settings are in its log.
TEST_CASE("cluster settings: the first leader proposes its own, once a term and only while there are none") {
  struct rig : members_world {
    std::vector<std::uint64_t> told;
    void settings_changed(const kv::settings& s) override { told.push_back(s.quota_bytes); }
  } r;
  kv::settings mine;
  mine.history_bytes_max = kv::history_bytes_least;
  mine.quota_bytes = 4 * kv::history_bytes_least;
  cluster_settings settings(mine, r.state, r.log, r);
  settings.maintain();
  CHECK(r.told.empty());
  settings.begin(term(2));
  settings.begin(term(2));
  CHECK(r.log.proposed.size() == 1);
  r.log.commit();
  settings.maintain();
  settings.maintain();
  CHECK(r.told == std::vector<std::uint64_t>{mine.quota_bytes});
  settings.begin(term(3));
  CHECK(r.log.proposed.empty());
}

TEST_CASE("session time: the log hears how much time passed, and a pause counts little") {
  state_world w;
  fake_log log(w);
  session_time time(w.state, log, 10s);
  time.maintain(w.time.now());
  w.time.advance(1h);
  time.maintain(w.time.now());
  CHECK(log.proposed.empty()); // no session is open
  w.apply(kv::raise_level{kv::session_level});
  w.apply(kv::open_session{.nonce = 1, .idle_ms_max = 100'000});
  REQUIRE(w.state.store().sessions().size() == 1);
  time.maintain(w.time.now());
  w.time.advance(9s);
  time.maintain(w.time.now());
  CHECK(log.proposed.empty());
  w.time.advance(2s);
  time.maintain(w.time.now());
  auto passed = log.take<kv::pass_time>();
  REQUIRE(passed.size() == 1);
  CHECK(passed[0].ms == 11'000);
  w.time.advance(1h);
  time.maintain(w.time.now());
  passed = log.take<kv::pass_time>();
  REQUIRE(passed.size() == 1);
  CHECK(passed[0].ms == 20'000);
}

TEST_CASE("session time: a term that is shorter than the interval counts too") {
  state_world w;
  fake_log log(w);
  session_time time(w.state, log, 20s);
  w.apply(kv::raise_level{kv::session_level});
  w.apply(kv::open_session{.nonce = 1, .idle_ms_max = 100'000});
  time.lead(w.time.now());
  while (time.due() <= w.time.now() + 8s) time.maintain(time.due());
  time.stop_leading();
  CHECK(time.due() == coro::time_point::max());
  std::chrono::milliseconds counted{};
  for (const kv::pass_time& p : log.take<kv::pass_time>()) counted += std::chrono::milliseconds(p.ms);
  CHECK(counted >= 6s);
  CHECK(counted <= 8s);
}

TEST_CASE("history limits: watchers keep compacted revisions only for some seconds") {
  state_world w;
  fake_log log(w);
  history_limits history(w.loop, w.state, log);
  const kv::store& store = w.state.store();
  history.retain_recent(w.time.now(), true);
  for (const char* value : {"1", "2", "3"}) w.apply(kv::put{.key = "k", .value = value});
  w.apply(kv::compact{.revision = store.current(), .automatic = true});
  history.retain_recent(w.time.now() + 2s, true);
  CHECK(store.retained() == revision(1));
  history.retain_recent(w.time.now() + 4s, true);
  CHECK(store.retained() == store.compacted());
}

TEST_CASE("history limits: the leader compacts what is beyond them, and every member frees it in slices") {
  state_world w;
  fake_log log(w);
  history_limits history(w.loop, w.state, log);
  w.apply(kv::configure{.keep_revisions = 10});
  for (int i = 0; i < 2000; ++i) w.apply(kv::put{.key = "k", .value = std::to_string(i)});
  history.compact();
  history.compact();
  REQUIRE(log.proposed.size() == 1); // the same one is not proposed twice
  log.commit();
  int turns = 1;
  while (history.free_some(1ms)) ++turns;
  CHECK(turns >= 3);
  CHECK(w.state.store().compacted().value() >= 1900);
  history.compact();
  CHECK(log.proposed.empty());
}

TEST_CASE("history limits: with an interval, the limit of revisions applies only then, and exactly") {
  state_world w;
  fake_log log(w);
  history_limits history(w.loop, w.state, log, 5min);
  w.apply(kv::configure{.keep_revisions = 10});
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 2000; ++i) w.apply(kv::put{.key = "k", .value = "v"});
    w.time.advance(299s);
    history.compact();
    CHECK(log.proposed.empty());
    w.time.advance(1s);
    history.compact();
    log.commit();
    CHECK(w.state.store().current() - w.state.store().compacted() == 10);
  }
}

TEST_CASE("history limits: revisions go by age once they were noted for so long") {
  state_world w;
  fake_log log(w);
  history_limits history(w.loop, w.state, log);
  w.apply(kv::raise_level{kv::age_level});
  w.apply(kv::configure{.keep_for_ms = 60'000});
  w.time.advance(1h);
  for (int i = 0; i < 10; ++i) w.apply(kv::put{.key = "k", .value = "v"});
  history.note_age();
  const revision then = w.state.store().current();
  w.time.advance(59s);
  history.compact();
  CHECK(log.proposed.empty());
  w.apply(kv::put{.key = "k", .value = "v"});
  w.time.advance(2s);
  history.compact();
  const auto due = log.take<kv::compact>();
  REQUIRE(due.size() == 1);
  CHECK(due[0].revision == then);
}

TEST_CASE("history limits: one compaction makes room for puts, whatever the keys leave of the quota") {
  constexpr std::uint64_t quota = 2 * kv::history_bytes_least;
  for (const int percent : {55, 80, 96}) {
    CAPTURE(percent);
    state_world w;
    fake_log log(w);
    history_limits history(w.loop, w.state, log);
    w.apply(kv::configure{.history_bytes_max = quota / 2, .quota_bytes = quota});
    for (int i = 0; !history.blocks_puts(); ++i) {
      REQUIRE(i < 1000);
      w.apply(kv::put{.key = std::to_string(i % percent), .value = std::string(quota / 100, 'v')});
    }
    history.compact();
    log.commit();
    CHECK_FALSE(history.blocks_puts());
    CHECK(w.state.store().history_bytes() > 0);
  }
}

TEST_CASE("history limits: the grace gives up as many mass deletions at once as do not fit, and keeps the others") {
  constexpr std::uint64_t quota = 8 * kv::history_bytes_least;
  state_world w;
  fake_log log(w);
  history_limits history(w.loop, w.state, log, {}, std::make_shared<memory_budget>(), {.length_s = 3600});
  w.apply(kv::configure{.history_bytes_max = kv::history_bytes_least, .quota_bytes = quota});
  w.time.advance(2h);
  const kv::store& store = w.state.store();
  while (!history.blocks_puts()) {
    w.apply(kv::put{.key = "job", .value = std::string(100'000, 'v')});
    w.apply(kv::delete_range{.key = "job"});
  }
  history.compact();
  log.commit();
  CHECK(store.stored_bytes() <= quota / 16 * 15);
  CHECK(store.stored_bytes() > quota / 16 * 14);
  CHECK(history.spared() > store.compacted());
}

TEST_CASE("history limits: a full heap ends the grace only if history takes much of it") {
  constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  for (const std::uint64_t history_bytes : {2 * mib, 20 * mib}) {
    state_world w;
    fake_log log(w);
    const auto memory = std::make_shared<memory_budget>();
    history_limits history(w.loop, w.state, log, {}, memory, {.length_s = 3600});
    w.apply(kv::configure{.history_bytes_max = kv::history_bytes_least});
    w.time.advance(2h);
    for (std::uint64_t made = 0; made < history_bytes; made += 100'000) {
      w.apply(kv::put{.key = "job", .value = std::string(100'000, 'v')});
      w.apply(kv::delete_range{.key = "job"});
    }
    memory->fit_to("n2", 120 * mib);
    memory->history_resized(0, history_bytes);
    memory->set_short_peer("n2", w.time.now());
    memory->set_short_peer("n2", w.time.now() + heap_pressure::exhausted_after);
    REQUIRE(memory->is_full());
    history.compact();
    log.commit();
    CHECK((w.state.store().history_bytes() >= history_bytes) == (history_bytes == 2 * mib));
  }
}

TEST_CASE("history limits: a member that is short of memory retains nothing for watchers") {
  state_world w;
  fake_log log(w);
  fake_heap heap;
  const auto memory = std::make_shared<memory_budget>("n1", &heap);
  history_limits history(w.loop, w.state, log, {}, memory);
  const kv::store& store = w.state.store();
  history.retain_recent(w.time.now(), true);
  for (int i = 0; i < 2000; ++i) w.apply(kv::put{.key = "k", .value = "v"});
  w.apply(kv::compact{.revision = store.current(), .automatic = true});
  REQUIRE(store.retained() < store.compacted());
  memory->heap().set_limit(heap.bytes = std::uint64_t{1} << 30);
  memory->heap().measure(w.time.now());
  history.retain_recent(w.time.now(), true);
  CHECK_FALSE(history.free_some(1ms));
  CHECK(store.held_bytes() == store.bytes());
}

} // namespace quorumd::node::test::upkeep_test
