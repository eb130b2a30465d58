// Members of different versions execute the same blocks. If a figure here changes, they would disagree: keep the
// figure, and give the new rule a new level of the charter (daemon/ledger/charter.hpp).
#include "tests/support/chartered_store.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::test::levels_test {
namespace {

/// The same commands on every platform. Braces fix the order of the draws.
class fixed_workload {
 public:
  std::uint64_t below(std::uint64_t n) { return random_() % n; }
  void learn(std::size_t seat, const chartered_store::outcome& o) {
    if (o.session) calls_.at(seat) = {o.session, 1, 0};
  }
  hotstuff::bytes next(std::size_t seat) {
    seat_ = seat;
    keys_.clear();
    const kv::command c = below(4) == 0 ? about_holdings() : about_keys();
    kv::session_call& call = calls_.at(below(20) == 0 ? 0 : seat);
    if (!call.session || below(3) != 0) return bytes_of(c);
    if (below(5) != 0) call = {call.session, call.sequence + 1, call.sequence};
    return bytes_of(c, call);
  }

 private:
  std::string_view key() {
    const std::string own = toy_member(seat_).name + "/";
    const std::array<std::string, 8> prefixes{own,       own,       own,  own,
                                              "shared/", "shared/", "a/", "quorumd-link/mark/" + own + "1"};
    std::string& made = keys_.emplace_back(prefixes.at(below(prefixes.size())));
    return made += std::to_string(below(40));
  }
  std::string_view end_after(std::string_view first) { return keys_.emplace_back(std::string(first) + "5"); }
  lease_id some_lease() { return lease_id(1 + seat_ * 2 + below(3)); }
  kv::put put() {
    if (below(12) == 0) return {.key = key(), .ignore_value = true};
    return {.key = key(),
            .value = std::string_view(value_).substr(0, below(below(2) == 0 ? value_.size() : 50)),
            .lease = below(5) == 0 ? some_lease() : lease_id(),
            .prev_kv = below(4) == 0};
  }
  kv::command about_keys() {
    const std::uint64_t kind = below(10);
    const std::string_view k = key();
    if (kind < 7) return put();
    if (kind == 7) return kv::delete_range{.key = k, .range_end = end_after(k), .prev_kv = below(2) == 0};
    const kv::range_request range{
        .key = k, .range_end = end_after(k), .limit = below(3), .revision = revision(below(9) / 8)};
    return kv::txn{.compares = {{.key = k,
                                 .target = static_cast<kv::compare_target>(below(5)),
                                 .relation = static_cast<kv::compare_relation>(below(4))}},
                   .success = {{put()}, {range}},
                   .failure = {{kv::txn{.success = {{put()}, {kv::delete_range{.key = k}}}}}}};
  }
  kv::command about_holdings() {
    const std::uint64_t kind = below(16);
    if (kind < 6) return kv::grant_lease{kind == 0 ? lease_id() : some_lease(), static_cast<std::int64_t>(below(30))};
    if (kind < 9) return kv::lease_question{kv::lease_question::kind::renew, some_lease()};
    if (kind < 11) return kv::lease_question{kv::lease_question::kind::time, some_lease()};
    if (kind < 13) return kv::open_session{below(1000), 20'000};
    if (kind == 13) return kv::close_session{calls_.at(seat_).session};
    if (kind == 14) return kv::compact{.revision = revision(2)};
    return kv::revoke_lease{some_lease()};
  }

  std::mt19937_64 random_{59}; // NOLINT(cert-msc32-c,cert-msc51-cpp): the workload is fixed
  const std::string value_ = std::string(90'000, 'v');
  std::deque<std::string> keys_;
  std::array<kv::session_call, 4> calls_{};
  std::size_t seat_ = 0;
};

ledger::charter pinned_charter(std::uint16_t level) {
  ledger::charter c = toy_charter();
  c.level = level;
  c.weights.push_back({2, 3, 3, 2});
  c.period_ms = 10'000;
  c.settings = {
      .keep_revisions = 0, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least};
  c.snapshot_every_bytes = 200'000;
  if (level >= ledger::quota_level) c.members[1].quota_bytes = 300'000;
  return c;
}

/// Without the ids of blocks and batches, which belong to the ordering.
void record_block(hotstuff::byte_writer& to, const chartered_store& member) {
  for (const chartered_store::outcome& o : member.outcomes())
    to.put(o.error ? 1 + static_cast<unsigned>(*o.error) : 0, o.refusal ? static_cast<unsigned>(*o.refusal) : 0,
           o.lease, o.session, static_cast<std::uint64_t>(o.ttl_s));
  const node::ledger_state& l = member.ledger();
  to.put(member.store().content_hash(), member.store().stored_bytes(), member.store().applied(),
         std::uint64_t{member.visits()}, l.book.time_ms(), l.book.next_row_ms(), l.book.anchor().members.epoch);
  l.held.write(to);
  if (l.has_quotas()) l.used.write(to);
}

/// A hash of every result, and of the state after every block. The second charter comes half-way.
std::uint64_t execution_hash(std::uint16_t level, std::uint16_t next_level) {
  chartered_store member(pinned_charter(level));
  ledger::charter next = successor_of(pinned_charter(next_level));
  next.first = member.ledger().book.chain();
  next.members[2].prefixes.emplace_back("a/");
  next.settings.quota_bytes += kv::history_bytes_least;
  fixed_workload load;
  toy_chain chain;
  hotstuff::byte_writer all;
  std::set<wire::request_errc> refusals;
  std::uint64_t now_ms = 10'000'000;
  for (int block = 0; block != 1200; ++block) {
    const std::size_t seat = load.below(4);
    std::vector<hotstuff::bytes> commands;
    for (std::uint64_t n = load.below(8); n != 0; --n)
      if (!ledger::is_valid_body(body_of({commands.emplace_back(load.next(seat))}), ledger::store_level))
        commands.pop_back();
    now_ms += load.below(block % 100 == 0 ? 60'000 : 400);
    const bool is_ahead = block % 97 == 0 || block / 10 == 50;
    const ledger::book& book = member.ledger().book;
    const bool approves = block / 30 == 20 && (!book.takes_pledges() || block % 2 == 0);
    const hotstuff::bytes body = body_of(
        commands, approves ? encode(next) : encode(endorsed_by(seat, book, pledges_of({seat, 1, 2}, book, now_ms))));
    all.put(member.apply(chain.block({chain.batch(seat, now_ms + (is_ahead ? 3'600'000 : 0), body)})));
    record_block(all, member);
    for (const chartered_store::outcome& o : member.outcomes()) {
      load.learn(seat, o);
      if (o.refusal) refusals.insert(*o.refusal);
    }
  }
  CHECK(*member.ledger().book.in_force() == next);
  CHECK(member.store().compacted());
  CHECK(refusals.contains(wire::request_errc::no_space));
  CHECK(refusals.contains(wire::request_errc::denied));
  return kv::hash_of_text({reinterpret_cast<const char*>(all.view().data()), all.view().size()});
}

} // namespace

TEST_CASE("the rules of execution of each level never change") {
  static_assert(ledger::newest_level == 10, "pin the new level, and the step to it");
  CHECK(execution_hash(8, 8) == 17051166038334414398U);
  CHECK(execution_hash(8, 9) == 13872841398353972901U);
  CHECK(execution_hash(9, 9) == 13246495108303555406U);
  CHECK(execution_hash(8, 10) == 15913128528206194049U);
  CHECK(execution_hash(9, 10) == 3339073731767564789U);
  CHECK(execution_hash(10, 10) == 14132228504181777604U);
}

TEST_CASE("the limits that the fixed workload does not reach never change") {
  CHECK(kv::options().compaction_slack == 1000);
  CHECK(kv::sessions_max == 1024);
  CHECK(kv::session_kept_ms_least == 60'000);
  CHECK(kv::leases_max == 1'000'000);
  CHECK(kv::txn_visits_max == 1'000'000);
  CHECK(ledger::batch_commands_max == 8192);
}

} // namespace quorumd::test::levels_test
