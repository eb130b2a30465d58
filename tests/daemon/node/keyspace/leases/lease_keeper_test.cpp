#include "daemon/node/keyspace/leases/lease_keeper.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace lease_keeper_test {

using namespace quorumd;
using namespace quorumd::node;
using namespace std::chrono_literals;

// The leader's clock for leases, with a state that applies the leader's commands.
namespace {

/// The state of a cluster, without the cluster.
struct state {
  kv::store store{kv::options{}};
  std::uint64_t index = 0;

  kv::result<kv::reply> apply(const kv::command& c) { return store.apply(log_index(++index), c); }
  lease_id grant(std::uint64_t id, std::int64_t ttl_s) {
    const auto r = apply(kv::grant_lease{.id = lease_id(id), .ttl_s = ttl_s});
    REQUIRE(r.has_value());
    return std::get<kv::grant_lease_reply>(r->body).id;
  }
};

struct shared_time final : coro::clock {
  explicit shared_time(const coro::time_point& t)
      : time(t) {}
  [[nodiscard]] coro::time_point now() const override { return time; }
  const coro::time_point& time;
};

struct leader {
  leader(state& s, coro::time_point& time, lease_keeper::options o = {})
      : of(s)
      , now(time)
      , keeper(o, clock) {
    keeper.attach(of.store);
    keeper.lead();
    (void)keeper.changed();
  }
  /// Ends expired leases and returns their number.
  std::size_t expire() {
    const auto over = keeper.take_expired();
    for (const kv::expire_lease& e : over) REQUIRE(of.apply(e).has_value());
    return over.size();
  }
  /// Proposes checkpoints and returns their number.
  std::size_t tell() {
    const auto c = keeper.take_checkpoints(60s); // a whole round
    if (!c.list.empty()) REQUIRE(of.apply(c).has_value());
    return c.list.size();
  }
  /// The time to live after a renewal; nothing if the question must be repeated.
  std::optional<std::int64_t> renew(lease_id id) { return ask({.what = kv::lease_question::kind::renew, .id = id}); }
  std::optional<std::int64_t> left(lease_id id) { return ask({.what = kv::lease_question::kind::time, .id = id}); }
  std::optional<std::int64_t> ask(const kv::lease_question& q) {
    const auto a = keeper.answer(q);
    if (!a) return std::nullopt;
    REQUIRE(a->has_value());
    return std::get<kv::lease_answer>((*a)->body).ttl_s;
  }

  state& of;
  coro::time_point& now;
  shared_time clock{now};
  lease_keeper keeper;
};

} // namespace

// The question was confirmed just before, and must not wait until a lease ends.
TEST_CASE("a new leader answers a question that came a moment too early") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  l.keeper.stop_leading();
  l.keeper.lead();
  CHECK(l.keeper.changed());
}

TEST_CASE("a lease ends when its time is over, and not while it is renewed") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  CHECK(l.keeper.adopt(1));
  CHECK(l.keeper.due() == coro::time_point::max());
  const lease_id id = s.grant(7, 10);
  REQUIRE(s.apply(kv::put{.key = "k", .value = "v", .lease = id}).has_value());
  CHECK(l.keeper.due() == now + 10s);
  now += 9999ms;
  CHECK(l.expire() == 0);
  CHECK(l.left(id) == 0);
  CHECK(l.renew(id) == 10);
  CHECK(l.left(id) == 10);
  now += 1ms; // its first time is over
  CHECK(l.expire() == 0);
  now += 9998ms;
  CHECK(l.expire() == 0);
  now += 1ms;
  CHECK(l.expire() == 1);
  CHECK(s.store.leases().size() == 0);
  CHECK(s.store.keys() == 0);
  CHECK(l.keeper.size() == 0);
  CHECK(l.renew(id) == -1);
  CHECK(l.left(id) == -1);
}

// Locks and registrations use the same ids for years, and their leases rarely expire.
TEST_CASE("a lease with a fixed id uses no more memory after each revocation and grant") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  const lease_id other = s.grant(8, 20);
  for (int i = 0; i < 1000; ++i) {
    s.grant(7, 1'000'000);
    REQUIRE(s.apply(kv::revoke_lease{lease_id(7)}).has_value());
  }
  CHECK(l.keeper.size() == 1);
  CHECK(l.keeper.looks() == 1);
  CHECK(l.keeper.due() == now + 20s);
  s.grant(7, 10);
  CHECK(l.keeper.looks() == 2);
  now += 10s;
  CHECK(l.expire() == 1);
  CHECK(l.renew(other) == 20);
  now += 10s; // when the lease would have ended
  CHECK(l.expire() == 0);
  CHECK(l.keeper.looks() == 1);
  now += 10s;
  CHECK(l.expire() == 1);
  CHECK(l.keeper.looks() == 0);
}

// Between the proposal of the end and its application, no renewal is promised.
TEST_CASE("a lease that is being ended is not renewed") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  const lease_id id = s.grant(7, 10);
  now += 10s;
  const auto over = l.keeper.take_expired();
  REQUIRE(over.size() == 1);
  CHECK(l.renew(id) == std::nullopt);
  l.keeper.not_proposed(over[0]);
  CHECK(l.renew(id) == 10);
  now += 10s;
  REQUIRE(l.keeper.take_expired().size() == 1);
  CHECK(!l.keeper.changed());
  REQUIRE(s.apply(over[0]).has_value());
  CHECK(l.keeper.changed());
  CHECK(l.renew(id) == -1);
}

TEST_CASE("a new lease with the id of one that is being ended stays") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  const lease_id id = s.grant(7, 10);
  now += 10s;
  const auto over = l.keeper.take_expired();
  REQUIRE(s.apply(kv::revoke_lease{id}).has_value());
  s.grant(7, 10);
  REQUIRE(s.apply(over[0]).has_value());
  CHECK(s.store.leases().contains(id));
  CHECK(l.keeper.due() == now + 10s);
  CHECK(l.left(id) == 10);
}

TEST_CASE("a new leader gives leases their full time, step by step") {
  state s;
  coro::time_point now{};
  for (std::uint64_t id = 1; id <= 100; ++id) s.grant(id, 10);
  now += 9s;
  leader l(s, now);
  CHECK(!l.keeper.adopt(10));
  CHECK(l.keeper.size() == 10);
  now += 1s;
  CHECK(l.renew(lease_id(50)) == 10); // before its turn
  while (!l.keeper.adopt(10)) CHECK(l.keeper.size() <= 100);
  CHECK(l.keeper.size() == 100);
  now += 8999ms;
  CHECK(l.expire() == 0);
  now += 1ms;
  CHECK(l.expire() == 10);
  now += 1s;
  CHECK(l.expire() == 90);

  s.grant(1, 10);
  l.keeper.stop_leading();
  CHECK(l.keeper.due() == coro::time_point::max());
  now += 100s;
  l.keeper.lead();
  CHECK(l.keeper.adopt(10));
  CHECK(l.left(lease_id(1)) == 10);
}

TEST_CASE("many leases that expire together end in small groups") {
  state s;
  coro::time_point now{};
  leader l(s, now, {.expiring_max = 5});
  for (std::uint64_t id = 1; id <= 12; ++id) s.grant(id, 10);
  now += 10s;
  CHECK(l.expire() == 5);
  const auto under_way = l.keeper.take_expired();
  CHECK(under_way.size() == 5);
  CHECK(l.keeper.due() == coro::time_point::max());
  CHECK(l.keeper.take_expired().empty());
  for (const auto& e : under_way) REQUIRE(s.apply(e).has_value());
  CHECK(l.expire() == 2);
}

TEST_CASE("the remaining time of a long lease is recorded, and survives the leader") {
  state s;
  coro::time_point now{};
  leader first(s, now);
  REQUIRE(first.keeper.adopt(1));
  const lease_id idle = s.grant(1, 1000);
  const lease_id renewed = s.grant(2, 1000);
  s.grant(3, 50); // expires before the next check
  now += 400s;
  CHECK(first.expire() == 1);
  CHECK(first.renew(renewed) == 1000);
  CHECK(first.tell() == 0); // less than half of it has passed
  now += 200s;
  CHECK(first.tell() == 1);
  CHECK(s.store.leases().find(idle)->remaining_ms == 400'000U);
  CHECK(!s.store.leases().find(renewed)->remaining_ms);
  now += 59s;
  CHECK(first.tell() == 0);
  now += 1s;
  CHECK(first.tell() == 1);
  first.keeper.detach();

  leader second(s, now);
  while (!second.keeper.adopt(10)) {
  }
  CHECK(second.left(idle) == 340);
  CHECK(second.left(renewed) == 1000);
  now += 340s;
  CHECK(second.expire() == 1);
}

// A renewal must also count for the next leader, so an earlier record is cancelled first.
TEST_CASE("a lease with a recorded time is renewed after that record is void") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  REQUIRE(l.keeper.adopt(1));
  const lease_id id = s.grant(1, 1000);
  now += 600s;
  REQUIRE(l.tell() == 1);
  CHECK(l.renew(id) == std::nullopt);
  CHECK(l.renew(id) == std::nullopt);
  const auto urgent = l.keeper.take_urgent();
  REQUIRE(urgent.list.size() == 1); // one for both
  CHECK(!urgent.list[0].remaining_ms);
  l.keeper.not_proposed(urgent); // and again
  REQUIRE(l.keeper.take_urgent().list.size() == 1);
  (void)l.keeper.changed();
  REQUIRE(s.apply(urgent).has_value());
  CHECK(l.keeper.changed());
  CHECK(l.renew(id) == 1000);
  CHECK(!s.store.leases().find(id)->remaining_ms);

  // The same while the record is on its way to the log.
  now += 600s;
  const auto told = l.keeper.take_checkpoints(60s);
  REQUIRE(told.list.size() == 1);
  CHECK(l.renew(id) == std::nullopt);
  REQUIRE(s.apply(told).has_value());
  CHECK(l.renew(id) == std::nullopt);
  REQUIRE(s.apply(l.keeper.take_urgent()).has_value());
  CHECK(l.renew(id) == 1000);

  now += 600s;
  l.keeper.not_proposed(l.keeper.take_checkpoints(60s)); // nothing was recorded
  CHECK(l.renew(id) == 1000);
}

TEST_CASE("leases end however short the terms are, and the time without a leader does not count") {
  for (const coro::duration length : {30ms, 700ms, 8000ms}) {
    CAPTURE(length / 1ms);
    state s;
    coro::time_point now{};
    const lease_id id = s.grant(1, 30);
    coro::duration led{};
    while (s.store.leases().contains(id) && led < 100s) {
      now += 1h;
      leader l(s, now);
      REQUIRE(l.keeper.adopt(10));
      for (const coro::time_point end = now + length; now < end && l.expire() == 0; now += 1ms, led += 1ms)
        if (const auto c = l.keeper.take_inherited(); !c.list.empty()) REQUIRE(s.apply(c).has_value());
    }
    CHECK(led >= 30s);
    CHECK(led <= 40s);
  }
}

TEST_CASE("an inherited lease does not end while its renewal waits for the log, and then needs no checkpoint") {
  state s;
  coro::time_point now{};
  const lease_id id = s.grant(1, 10);
  leader l(s, now);
  REQUIRE(l.keeper.adopt(10));
  now += 9s;
  REQUIRE(s.apply(l.keeper.take_inherited()).has_value());
  CHECK(l.renew(id) == std::nullopt);
  now += 2s;
  CHECK(l.expire() == 0);
  REQUIRE(s.apply(l.keeper.take_urgent()).has_value());
  CHECK(l.renew(id) == 10);
  CHECK(l.keeper.inherited_due() == coro::time_point::max());
}

TEST_CASE("questions about leases") {
  state s;
  coro::time_point now{};
  leader l(s, now);
  for (std::uint64_t id = 1; id <= 5; ++id) s.grant(id, 10);
  for (int i = 0; i < 3000; ++i) {
    const std::string key = "k" + std::to_string(10'000 + i);
    REQUIRE(s.apply(kv::put{.key = key, .value = "v", .lease = lease_id(3)}).has_value());
  }
  const auto about = [&](const kv::lease_question& q) {
    return std::get<kv::lease_answer>((*l.keeper.answer(q))->body);
  };
  const auto all = about({.what = kv::lease_question::kind::list, .id = lease_id(2)});
  CHECK(all.leases == std::vector<lease_id>{lease_id(3), lease_id(4), lease_id(5)});
  CHECK(!all.more);
  const auto keys = about({.what = kv::lease_question::kind::time, .id = lease_id(3), .keys = true});
  CHECK(keys.granted_ttl_s == 10);
  CHECK(keys.keys.size() == 3000);
  CHECK(keys.keys.front() == "k10000");
  CHECK(!keys.more);
  const auto last = about({.what = kv::lease_question::kind::time, .id = lease_id(3), .keys = true, .after = "k12998"});
  CHECK(last.keys.size() == 1);
  CHECK(about({.what = kv::lease_question::kind::time, .id = lease_id(3)}).keys.empty());

  // Only as many as fit into an answer.
  const std::string long_name(1000, 'x');
  for (int i = 0; i < 2000; ++i) {
    const std::string key = long_name + std::to_string(i);
    REQUIRE(s.apply(kv::put{.key = key, .value = "v", .lease = lease_id(4)}).has_value());
  }
  const auto some = about({.what = kv::lease_question::kind::time, .id = lease_id(4), .keys = true});
  CHECK(some.more);
  CHECK(some.keys.size() > 900);
  CHECK(some.keys.size() < 1000);
}

} // namespace lease_keeper_test
