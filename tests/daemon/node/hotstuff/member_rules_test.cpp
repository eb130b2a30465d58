#include "daemon/node/hotstuff/member_rules.hpp"

#include "tests/support/chartered_store.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::test::member_rules_test {
namespace {

constexpr std::size_t a = 0;
constexpr std::size_t b = 1;
const lease_id lease(5);

struct rules_rig {
  explicit rules_rig(const ledger::charter& c = toy_charter())
      : member(c) {}

  /// The origin's clock is the log's time.
  chartered_store::outcome send(std::size_t origin, const kv::command& c, const kv::session_call& call = {}) {
    member.apply(chain.block({chain.batch(origin, now_ms, body_of({bytes_of(c, call)}))}));
    return member.outcomes().at(0);
  }
  void pass_time_to(std::uint64_t ms) {
    now_ms = ms;
    member.apply(chain.block({chain.batch(2, ms), chain.batch(3, ms)}));
  }
  void lease_a_key() {
    REQUIRE(send(a, kv::grant_lease{lease, 10}).is_good());
    REQUIRE(send(a, kv::put{.key = "a/1", .lease = lease}).is_good());
  }
  void enact(const ledger::charter& next) {
    for (const std::uint64_t ms : {now_ms, now_ms + 1})
      for (std::size_t seat = 1; seat < 4; ++seat)
        member.apply(chain.block({chain.batch(seat, ms, body_of({}, ledger::encode(next)))}));
    for (std::size_t seat = 1; seat < 4 && member.ledger().book.delayed(); ++seat) pledge(seat);
    REQUIRE(*member.ledger().book.in_force() == next);
  }
  void pledge(std::size_t seat, const std::vector<hotstuff::bytes>& commands = {}) {
    const ledger::book& book = member.ledger().book;
    const hotstuff::bytes annex = ledger::encode(endorsed_by(seat, book, pledges_of({1, 2, 3}, book, now_ms)));
    member.apply(chain.block({chain.batch(seat, now_ms, body_of(commands, annex))}));
  }
  [[nodiscard]] std::uint64_t used(std::size_t seat) const { return member.ledger().used_by(toy_member(seat).id()); }
  [[nodiscard]] bool has(const std::string& key) const { return member.keys().contains(key); }

  toy_chain chain;
  chartered_store member;
  std::uint64_t now_ms = 0;
};

} // namespace

TEST_CASE("a write outside the origin's prefixes is denied, and its batch goes on") {
  rules_rig r;
  r.member.apply(r.chain.block(
      {r.chain.batch(a, 0, body_of({bytes_of(kv::put{.key = "b/1"}), bytes_of(kv::put{.key = "a/1"})}))}));
  CHECK(r.member.outcomes().at(0).refusal == wire::request_errc::denied);
  CHECK_FALSE(r.has("b/1"));
  CHECK(r.has("a/1"));
}

TEST_CASE("a member can ask about another member's lease, but cannot use, renew or revoke it") {
  rules_rig r;
  r.lease_a_key();
  const kv::put attach{.key = "b/1", .lease = lease};
  const kv::txn nested{.success = {{kv::txn{.failure = {{attach}}}}}};
  for (const kv::command& c :
       std::vector<kv::command>{attach, nested, kv::revoke_lease{lease}, kv::lease_question{.id = lease}})
    CHECK(r.send(b, c).refusal == wire::request_errc::denied);
  CHECK(r.send(b, kv::grant_lease{lease, 2}).error == kv::errc::lease_exists);
  CHECK(r.send(b, kv::lease_question{kv::lease_question::kind::time, lease}).ttl_s == 10);
  CHECK(r.has("a/1"));
  CHECK(r.send(a, kv::revoke_lease{lease}).is_good());
  CHECK_FALSE(r.has("a/1"));
  CHECK(r.send(b, kv::grant_lease{lease, 2}).is_good());
  CHECK(r.send(b, attach).is_good());
}

TEST_CASE("a lease ends by the log's time, and not by one member's clock") {
  rules_rig r;
  r.pass_time_to(1000);
  r.lease_a_key();
  r.pass_time_to(10'999);
  r.member.apply(r.chain.block({r.chain.batch(b, 9'000'000)}));
  CHECK(r.has("a/1"));
  r.pass_time_to(11'000);
  CHECK_FALSE(r.has("a/1"));
  CHECK(r.send(a, kv::lease_question{.id = lease}).ttl_s == -1);
}

TEST_CASE("a renewal counts from the later of the log's time and the batch's clock") {
  rules_rig r;
  r.lease_a_key();
  r.pass_time_to(6000);
  CHECK(r.send(a, kv::lease_question{kv::lease_question::kind::time, lease}).ttl_s == 4);
  std::uint64_t end_ms = 16'000;
  SUBCASE("the origin's clock is behind") {
    r.now_ms = 0;
  }
  SUBCASE("the log's time is behind") {
    r.now_ms = 8000;
    end_ms = 18'000;
  }
  CHECK(r.send(a, kv::lease_question{.id = lease}).ttl_s == 10);
  r.pass_time_to(end_ms - 1);
  CHECK(r.has("a/1"));
  r.pass_time_to(end_ms);
  CHECK_FALSE(r.has("a/1"));
}

TEST_CASE("a lease whose end falls into an outage begins again, once for each renewal") {
  rules_rig r;
  r.lease_a_key();
  r.pass_time_to(60'000);
  CHECK(r.send(a, kv::lease_question{kv::lease_question::kind::time, lease}).ttl_s == 10);
  CHECK(r.send(a, kv::lease_question{.id = lease}).ttl_s == 10);
  r.pass_time_to(120'000);
  CHECK(r.has("a/1"));
  r.pass_time_to(180'000);
  CHECK_FALSE(r.has("a/1"));
}

TEST_CASE("a session serves only the member that opened it, until it has been idle") {
  rules_rig r;
  const session_id s = r.send(a, kv::open_session{1, 5000}).session;
  CHECK(r.send(b, kv::put{.key = "b/1"}, {s, 1, 0}).error == kv::errc::session_unknown);
  CHECK(r.send(b, kv::close_session{s}).error == kv::errc::session_unknown);
  r.pass_time_to(4000);
  CHECK(r.send(a, kv::put{.key = "a/1"}, {s, 1, 0}).is_good());
  r.pass_time_to(8999);
  CHECK(r.send(a, kv::put{.key = "a/2"}, {s, 2, 1}).is_good());
  r.pass_time_to(13'999);
  CHECK(r.send(a, kv::put{.key = "a/3"}, {s, 3, 2}).error == kv::errc::session_unknown);
}

TEST_CASE("a session's repeated grant returns the first lease, and does not renew it") {
  rules_rig r;
  const kv::session_call call{r.send(a, kv::open_session{1, 60'000}).session, 1, 0};
  const lease_id first = r.send(a, kv::grant_lease{.ttl_s = 10}, call).lease;
  r.pass_time_to(5000);
  CHECK(r.send(a, kv::grant_lease{.ttl_s = 10}, call).lease == first);
  CHECK(r.member.store().leases().size() == 1);
  r.pass_time_to(10'000);
  CHECK(r.member.store().leases().size() == 0);
}

TEST_CASE("a member cannot use up the sessions of the others, and its own idle ones make room") {
  rules_rig r;
  r.pass_time_to(1'000'000);
  const kv::open_session open{1, kv::session_idle_ms_most};
  for (std::size_t n = 0; n < kv::sessions_max / 4; ++n) REQUIRE(r.send(a, open).is_good());
  CHECK(r.send(a, open).error == kv::errc::too_many_sessions);
  CHECK(r.send(b, open).is_good());
  r.pass_time_to(r.now_ms + kv::session_kept_ms_least);
  CHECK(r.send(a, open).is_good());
}

TEST_CASE("a store at the charter's quota refuses puts, until deletions have made room") {
  ledger::charter c = toy_charter();
  c.settings = {
      .keep_revisions = 0, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least};
  rules_rig r(c);
  const std::string value(100'000, 'v');
  for (int n = 0; n < 30; ++n) (void)r.send(a, kv::put{.key = "a/" + std::to_string(n), .value = value});
  CHECK(r.member.store().keys() == 20);
  CHECK(r.send(b, kv::put{.key = "b/1"}).refusal == wire::request_errc::no_space);
  CHECK(r.send(a, kv::delete_range{"a/", "a0"}).is_good());
  CHECK(r.send(b, kv::put{.key = "b/1"}).is_good());
}

TEST_CASE("a full store compacts as soon as that frees space") {
  ledger::charter c = toy_charter();
  c.settings = {
      .keep_revisions = 0, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least};
  rules_rig r(c);
  const std::string value(100'000, 'v');
  for (int n = 0; n < 30; ++n) (void)r.send(a, kv::put{.key = "a/" + std::to_string(n), .value = value});
  CHECK_FALSE(r.member.store().compacted());
  REQUIRE(r.send(a, kv::delete_range{.key = "a/0"}).is_good());
  for (int n = 0; n < 5; ++n) CHECK(r.send(a, kv::put{.key = "a/1", .value = value}).is_good());
  CHECK(r.member.store().stored_bytes() < c.settings.quota_bytes);
}

TEST_CASE("a member's quota stops only its own growth, and a shared key counts for its last writer") {
  ledger::charter c = toy_charter();
  c.members[a].quota_bytes = 1200;
  rules_rig r(c);
  const std::string value(1000, 'v');
  const kv::put first{.key = "shared/1", .value = value};
  const kv::put second{.key = "shared/2", .value = value};
  REQUIRE(r.send(a, first).is_good());
  REQUIRE(r.send(b, second).is_good());
  CHECK(r.used(a) == 1152);
  for (const kv::command& more :
       std::vector<kv::command>{second, kv::put{.key = "shared/2", .ignore_value = true},
                                kv::txn{.success = {{kv::txn{.failure = {{second}}}}}}, kv::grant_lease{lease, 10}})
    CHECK(r.send(a, more).refusal == wire::request_errc::no_space);
  CHECK(r.send(a, first).is_good());
  CHECK(r.send(b, first).is_good());
  CHECK(r.used(a) == 0);
  CHECK(r.used(b) == 2304);
  CHECK(r.send(a, kv::delete_range{"shared/", "shared0"}).is_good());
  CHECK(r.used(b) == 0);
  r.lease_a_key();
  r.pass_time_to(10'000);
  CHECK(r.used(a) == 0);
}

TEST_CASE("keys from before the quotas count for the only member that may write them") {
  ledger::charter c = toy_charter();
  c.level = ledger::first_level;
  rules_rig r(c);
  for (int n = 1000; n < 3500; ++n) (void)r.send(a, kv::put{.key = "a/" + std::to_string(n)});
  (void)r.send(a, kv::put{.key = "shared/1"});
  c = successor_of(c);
  c.level = ledger::quota_level;
  c.members[a].key = toy_member(4).key;
  r.enact(c);
  CHECK(r.used(4) == 2500 * 150);
  CHECK(r.member.snapshot().second.ledger.used_by({}) == 152);
}

TEST_CASE("a lease from a clock that was ahead ends once the clock is fixed, and other leases keep their time") {
  rules_rig r;
  r.now_ms = 9'000'000;
  r.lease_a_key();
  r.now_ms = 60'000;
  REQUIRE(r.send(b, kv::grant_lease{.ttl_s = 10}).is_good());
  r.member.apply(r.chain.block({r.chain.batch(a, 30'000)}));
  r.pass_time_to(40'000);
  CHECK_FALSE(r.has("a/1"));
  r.pass_time_to(69'999);
  CHECK(r.member.store().leases().size() == 1);
  r.pass_time_to(70'000);
  CHECK(r.member.store().leases().size() == 0);
}

TEST_CASE("marks beside deletions cannot grow a full store without bound") {
  ledger::charter c = toy_charter();
  c.settings = {
      .keep_revisions = 0, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least};
  rules_rig r(c);
  const std::string value(4096, 'v');
  int n = 0;
  for (; n < 10'000; ++n) {
    const std::string mark = "quorumd-link/mark/a/" + std::to_string(n) + "/";
    if (!r.send(a, kv::txn{.success = {{kv::put{.key = mark, .value = value}}, {kv::delete_range{.key = "a/none"}}}})
             .is_good())
      break;
  }
  CHECK(n > 1000);
  CHECK(r.member.outcomes().at(0).refusal == wire::request_errc::no_space);
}

TEST_CASE("puts that keep their values copy little in one block") {
  rules_rig r;
  const std::string small(40'000, 'v');
  const std::string large(70'000, 'v');
  REQUIRE(r.send(a, kv::put{.key = "a/small", .value = small}).is_good());
  REQUIRE(r.send(a, kv::put{.key = "a/large", .value = large}).is_good());
  CHECK(r.send(a, kv::txn{.success = {{kv::put{.key = "a/large", .ignore_value = true}}}}).refusal ==
        wire::request_errc::refused);
  const hotstuff::bytes keep = bytes_of(kv::put{.key = "a/small", .ignore_value = true});
  r.member.apply(r.chain.block({r.chain.batch(a, 0, body_of({keep, keep}))}));
  CHECK(r.member.outcomes().at(0).is_good());
  CHECK(r.member.outcomes().at(1).refusal == wire::request_errc::overloaded);
}

TEST_CASE("voters refuse the ranges whose cost no budget counts") {
  const auto is_valid = [](const kv::range_request& range) {
    const kv::txn t{.success = {{kv::txn{.failure = {{range}}}}, {kv::put{.key = "a/1"}}}};
    return ledger::is_valid_body(body_of({bytes_of(t)}), ledger::store_level);
  };
  CHECK(is_valid({.key = "b/", .range_end = "b0"}));
  const std::string long_key(5000, 'k');
  CHECK(ledger::unoffered_in(kv::put{.key = long_key}) == ledger::unoffered::long_key);
  CHECK(ledger::unoffered_in(kv::txn{.failure = {{kv::put{.key = long_key}}}}) == ledger::unoffered::long_key);
  CHECK(ledger::unoffered_in(
            kv::txn{.compares = {{.key = "b/", .range_end = "b0", .target = kv::compare_target::value}}}) ==
        ledger::unoffered::unbounded_range);
  CHECK(is_valid({.key = "b/1", .revision = revision(2)}));
  CHECK_FALSE(is_valid({.key = "b/", .range_end = "b0", .revision = revision(2)}));
  CHECK_FALSE(
      is_valid({.key = "b/", .range_end = "b0", .target = kv::sort_target::value, .order = kv::sort_order::ascend}));
}

TEST_CASE("a member with all of its sessions open gives up one that has been idle for a minute") {
  rules_rig r;
  r.pass_time_to(1'000'000);
  const kv::open_session hour{.idle_ms_max = 3'600'000};
  while (r.send(a, hour).is_good()) {
  }
  r.now_ms += 61'000; // the other members are quiet
  CHECK(r.send(a, hour).is_good());
  CHECK(r.member.store().sessions().size() == kv::sessions_max / 4);
}

TEST_CASE("the leases of a removed member end within a minute") {
  rules_rig r;
  REQUIRE(r.send(a, kv::grant_lease{lease, 1'000'000}).is_good());
  REQUIRE(r.send(a, kv::put{.key = "a/1", .lease = lease}).is_good());
  ledger::charter next = successor_of(toy_charter());
  next.members[a] = toy_member(4);
  r.enact(next);
  CHECK(r.has("a/1"));
  r.pass_time_to(70'000); // an outage spares it once
  r.pass_time_to(130'000);
  CHECK_FALSE(r.has("a/1"));
}

TEST_CASE("a new charter's rights and settings hold from the block after the one that ends the epoch") {
  rules_rig r;
  ledger::charter next = successor_of(toy_charter());
  next.members[a].prefixes = {"new/"};
  next.settings.keep_revisions = 7;
  for (std::size_t seat = 1; seat < 4; ++seat)
    r.member.apply(r.chain.block({r.chain.batch(seat, 0, body_of({}, ledger::encode(next)))}));
  r.pledge(2);
  r.pledge(a, {bytes_of(kv::put{.key = "a/1"})});
  CHECK(r.member.outcomes().at(0).is_good());
  CHECK(r.member.store().settings()->keep_revisions == 7);
  CHECK(r.send(a, kv::put{.key = "a/1"}).refusal == wire::request_errc::denied);
  CHECK(r.send(a, kv::put{.key = "new/1"}).is_good());
}

TEST_CASE("a common snapshot keeps the owner and the end of a lease") {
  rules_rig r;
  r.lease_a_key();
  chartered_store copy(r.member.snapshot().second);
  copy.apply(
      r.chain.block({r.chain.batch(b, 9999, body_of({bytes_of(kv::revoke_lease{lease})})), r.chain.batch(2, 9999)}));
  CHECK(copy.keys().contains("a/1"));
  copy.apply(r.chain.block({r.chain.batch(b, 10'000), r.chain.batch(2, 10'000)}));
  CHECK(copy.keys().empty());
}

TEST_CASE("questions about a lease that a false snapshot has left without an owner do not stop the member") {
  rules_rig r;
  r.lease_a_key();
  node::loaded_snapshot forged = r.member.snapshot().second;
  forged.ledger.held = {};
  chartered_store copy(std::move(forged));
  const auto body =
      body_of({bytes_of(kv::lease_question{kv::lease_question::kind::time, lease}),
               bytes_of(kv::lease_question{kv::lease_question::kind::renew, lease}), bytes_of(kv::put{.key = "a/2"})});
  copy.apply(r.chain.block({r.chain.batch(a, 0, body)}));
  CHECK(copy.keys().contains("a/2"));
}

TEST_CASE("a snapshot follows a member's state only if its block, epoch, seats and entries do") {
  const auto progress_of = [](const rules_rig& r) {
    return node::member_progress{r.member.ledger().book, r.member.store().applied()};
  };
  rules_rig ahead;
  CHECK_FALSE(node::member_progress().precedes({{}, ahead.member.ledger()}));
  ahead.lease_a_key();
  node::member_progress earlier = progress_of(ahead);
  for (std::uint64_t ms = 1; ms < 9; ++ms) ahead.pass_time_to(ms);
  const node::loaded_snapshot s = ahead.member.snapshot().second;
  CHECK(node::member_progress().precedes(s));
  CHECK(earlier.precedes(s));
  CHECK_FALSE(progress_of(ahead).precedes(s));
  CHECK_FALSE(progress_of(rules_rig(toy_charter(5))).precedes(s));
  earlier.last_entry = s.state.store->applied().next();
  CHECK_FALSE(earlier.precedes(s));

  ledger::charter rotating = toy_charter();
  rotating.weights.push_back({2, 2, 2, 2});
  rotating.period_ms = 1000;
  rules_rig later(rotating);
  later.pass_time_to(2000);
  CHECK(progress_of(later).precedes(s));
  later.pledge(a);
  REQUIRE(later.member.ledger().book.anchor().members.epoch == hotstuff::epoch_number(2));
  CHECK_FALSE(progress_of(later).precedes(s));
}

TEST_CASE("a snapshot whose header names another block than its content is refused") {
  rules_rig r;
  r.lease_a_key();
  CHECK(r.member.load_as(node::plain_mark(2, 1)).has_value());
  CHECK_FALSE(r.member.load_as(node::plain_mark(3, 1)).has_value());
  CHECK_FALSE(r.member.load_as(node::plain_mark(2, 2)).has_value());
}

} // namespace quorumd::test::member_rules_test
