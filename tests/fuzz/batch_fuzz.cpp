// Every body that the voters of a HotStuff cluster accept, in the store. The applier never stops, a batch changes only
// its origin's keys, and a member that installs a common snapshot stays equal.
#include "consensus/types/invariant.hpp"
#include "tests/fuzz/input.hpp"
#include "tests/support/chartered_store.hpp"
#include "tests/support/toy_charter.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace quorumd;

namespace {

constexpr std::size_t members = 4;
constexpr std::size_t steps_max = 400;

/// Builds commands of every kind that a member may send, with few keys, leases and sessions, so that they meet.
class command_maker {
 public:
  explicit command_maker(fuzz::input& in)
      : in_(in) {}

  void learn(const test::chartered_store::outcome& o) {
    if (o.session) sessions_.push_back(o.session);
    if (o.lease) leases_.push_back(o.lease);
  }

  /// Empty if the command cannot be encoded.
  hotstuff::bytes next() {
    const kv::command c = command();
    const kv::session_call call =
        rarely() ? kv::session_call{pick(sessions_), 1 + below(4), below(2)} : kv::session_call();
    return kv::check_encodable(c, call) ? test::bytes_of(c, call) : hotstuff::bytes();
  }

 private:
  std::uint64_t below(std::uint64_t n) { return in_.byte() % n; }
  bool rarely() { return below(5) == 1; }
  template <class List>
  typename List::value_type pick(const List& all) {
    return all[below(all.size())];
  }
  std::string_view key() {
    static constexpr auto all = std::to_array<std::string_view>({"shared/1",
                                                                 "shared/2",
                                                                 "shared/",
                                                                 "shared/m/1",
                                                                 "shared0",
                                                                 "a/",
                                                                 "a/1",
                                                                 "a0",
                                                                 "b/1",
                                                                 "b/m/1",
                                                                 "c/1",
                                                                 "q",
                                                                 "qz",
                                                                 "r",
                                                                 "quorumd-link/mark/shared/",
                                                                 "quorumd-link/mark/shared/m/",
                                                                 "quorumd-link/mark/b/m/",
                                                                 "quorumd-link/mark/",
                                                                 "quorumd-link/start/a/",
                                                                 {"\0", 1}});
    return pick(all);
  }
  std::string_view range_end() { return below(2) == 0 ? key() : ""; }
  kv::put put() {
    static const std::string large(60'000, 'v');
    const bool keeps_value = below(16) == 1;
    const bool keeps_lease = below(16) == 1;
    const std::string_view value = std::string_view(large).substr(0, rarely() ? large.size() : below(4));
    return {key(),
            keeps_value ? "" : value,
            keeps_lease || below(2) == 0 ? lease_id() : pick(leases_),
            rarely(),
            keeps_value,
            keeps_lease};
  }
  kv::operation operation(int depth) {
    switch (below(depth == 0 ? 4 : 5)) {
    case 0:
      return {kv::range_request{.key = key(),
                                .range_end = range_end(),
                                .limit = below(3),
                                .revision = revision(rarely() ? below(40) : 0),
                                .target = static_cast<kv::sort_target>(below(5)),
                                .order = static_cast<kv::sort_order>(below(3))}};
    case 1:
      return {kv::delete_range{key(), range_end(), rarely()}};
    case 4:
      return {txn(depth - 1)};
    default:
      return {put()};
    }
  }
  kv::txn txn(int depth) {
    kv::txn t;
    if (below(2) == 0)
      t.compares.push_back({key(),
                            range_end(),
                            static_cast<kv::compare_target>(below(5)),
                            static_cast<kv::compare_relation>(below(4)),
                            static_cast<std::int64_t>(below(3)),
                            {}});
    for (auto n = below(3); n != 0; --n) t.success.push_back(operation(depth));
    if (rarely()) t.failure.push_back(operation(depth));
    return t;
  }
  kv::command command() {
    static constexpr auto ttls =
        std::to_array<std::int64_t>({2, 5, 20, 60, 0, INT64_MIN, kv::lease_ttl_most_s, INT64_MAX});
    static constexpr auto idles = std::to_array<std::uint64_t>({1000, 20'000, kv::session_idle_ms_most, UINT64_MAX});
    switch (below(14)) {
    case 0:
      return kv::delete_range{key(), range_end(), rarely()};
    case 1:
    case 2:
      return txn(2);
    case 3:
    case 4:
      return kv::grant_lease{pick(leases_), pick(ttls)};
    case 5:
      return kv::revoke_lease{pick(leases_)};
    case 6:
    case 7:
      return kv::lease_question{static_cast<kv::lease_question::kind>(below(3)), pick(leases_), rarely(), range_end()};
    case 8:
      return kv::open_session{below(2), pick(idles)};
    case 9:
      return kv::close_session{pick(sessions_)};
    default:
      return put();
    }
  }

  fuzz::input& in_;
  std::vector<lease_id> leases_{lease_id(), lease_id(1), lease_id(UINT64_MAX)};
  std::vector<session_id> sessions_{session_id(1)};
};

ledger::charter first_charter() {
  ledger::charter c = test::toy_charter(members);
  c.members[3].prefixes.emplace_back("q"); // it covers the links' keys, but gives no right to them
  c.weights.push_back({2, 3, 3, 2});
  c.members[1].quota_bytes = 2000;
  c.period_ms = 10'000;
  c.settings = {
      .keep_revisions = 3, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 2 * kv::history_bytes_least};
  c.snapshot_every_bytes = ledger::snapshot_bytes_least;
  return c;
}

const ledger::charter rights = first_charter();

void check_rights(node_id origin, const test::chartered_store::key_map& before,
                  const test::chartered_store::key_map& after) {
  std::vector<std::pair<std::string, revision>> changed;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(changed));
  for (const auto& each : changed) {
    std::string_view key = each.first;
    if (key.starts_with(link_keys)) key.remove_prefix(key.find('/', link_keys.size()) + 1);
    QUORUMD_INVARIANT(
        std::ranges::any_of(rights.find(origin)->prefixes, [&](const std::string& p) { return key.starts_with(p); }),
        "a batch changes only its origin's keys");
  }
}

/// A founding member, and one that began with a common snapshot.
class two_members {
 public:
  two_members() { founder_.check_batches(check_rights); }

  [[nodiscard]] const test::chartered_store& founder() const { return founder_; }
  void apply(const hotstuff::block_ref& b, std::uint8_t choice) {
    const bool is_due = founder_.apply(b);
    check_leases();
    check_usage();
    if (copy_) {
      QUORUMD_INVARIANT(copy_->apply(b, 1 + choice % 8U) == is_due, "members take snapshots after the same blocks");
      QUORUMD_INVARIANT(copy_->store().content_hash() == founder_.store().content_hash(), "the stores are equal");
      QUORUMD_INVARIANT(copy_->store().stored_bytes() == founder_.store().stored_bytes() &&
                            copy_->visits() == founder_.visits(),
                        "members count bytes and visits alike");
    }
    if (!is_due) return;
    auto [summary, loaded] = founder_.snapshot();
    QUORUMD_INVARIANT(!copy_ || copy_->snapshot().first == summary, "common snapshots are equal");
    if (!copy_ || choice > 200) copy_.emplace(std::move(loaded));
  }

 private:
  void check_usage() const {
    std::uint64_t sum = founder_.store().history_bytes();
    for (const ledger::charter_member& m : rights.members) sum += founder_.ledger().used_by(m.id());
    QUORUMD_INVARIANT(sum == founder_.store().stored_bytes(), "each key and each lease counts for one member");
  }
  void check_leases() const {
    const kv::leases& all = founder_.store().leases();
    for (auto l = all.next({}); l; l = all.next(l->id)) {
      const auto* held = founder_.ledger().held.find({ledger::holdings::kind::lease, l->id.value()});
      QUORUMD_INVARIANT(held != nullptr && held->until_ms > founder_.ledger().book.time_ms(),
                        "every lease has an owner, and time left");
    }
  }

  test::chartered_store founder_{rights};
  std::optional<test::chartered_store> copy_;
};

hotstuff::bytes raw(fuzz::input& in) {
  const auto taken = in.take(in.number());
  return {taken.begin(), taken.end()};
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in(data, size);
  command_maker maker(in);
  test::toy_chain chain;
  two_members both;
  std::vector<hotstuff::bytes> commands;
  std::vector<hotstuff::batch_ref> batches;
  std::uint64_t now_ms = 1000;
  const auto add_batch = [&](hotstuff::bytes body) {
    const std::uint8_t choice = in.byte();
    now_ms += std::uint64_t{choice} * 8;
    const std::uint64_t clock_ms = choice == 0 ? 0 : choice == 255 ? number_max : now_ms;
    if (ledger::is_valid_body(body, ledger::store_level))
      batches.push_back(chain.batch(choice % members, clock_ms, std::move(body)));
  };
  const auto end_batch = [&](bool approves) {
    ledger::charter next = test::successor_of(*both.founder().ledger().book.in_force());
    next.settings.keep_revisions = next.serial % 3;
    add_batch(test::body_of(std::exchange(commands, {}), approves ? ledger::encode(next) : hotstuff::bytes()));
  };
  const auto end_block = [&] {
    both.apply(chain.block(std::exchange(batches, {})), in.byte());
    for (const auto& o : both.founder().outcomes()) maker.learn(o);
  };
  for (std::size_t n = 0; n < steps_max && !in.empty(); ++n) {
    const std::uint8_t choice = in.byte();
    if (choice == 254) {
      add_batch(raw(in));
    } else if (choice == 255 || choice % 8 > 1) {
      hotstuff::bytes command = choice == 255 ? raw(in) : maker.next();
      if (ledger::is_valid_body(test::body_of({command}), ledger::store_level)) commands.push_back(std::move(command));
    } else {
      end_batch(choice > 160);
      if (choice % 8 == 0) end_block();
    }
  }
  end_batch(false);
  end_block();
  return 0;
}
