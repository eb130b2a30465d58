#include "daemon/kv/snapshot.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

// Members of different versions and builds apply the same log and must get the same state. The expected lines come from
// the first version with sessions and leases. Only the words of errors may change: if a hash or a result differs, the
// members of a mixed cluster would differ too.
namespace quorumd::kv::test::replicated_test {
namespace {

/// The store after a snapshot and a restore.
std::unique_ptr<store> restored(store& s) {
  snapshot_cursor c(s);
  store_builder b(options{}, c.header());
  if (c.header().settings) b.add(*c.header().settings);
  for (const auto& session : c.sessions()) REQUIRE(b.add(session_record(*session)).has_value());
  while (!c.leases().done())
    for (const lease_record& l : c.leases().next(100)) REQUIRE(b.add(l).has_value());
  while (!c.done())
    for (const record_view& r : c.next(1)) REQUIRE(b.add(r).has_value());
  auto built = b.finish();
  REQUIRE(built.has_value());
  return std::move(*built);
}

/// Applies commands and records each answer and the hash of the state.
class transcript {
 public:
  explicit transcript(std::unique_ptr<store> s)
      : store_(std::move(s)) {}

  reply operator()(const command& c, const session_call& call = {}) {
    const result<reply> r = store_->apply(store_->applied().next(), c, call);
    std::string answer = text(r);
    if (answer.size() > shown) answer = answer.substr(0, shown) + "... " + std::to_string(answer.size());
    char hash[20];
    std::snprintf(hash, sizeof hash, "%016llx", static_cast<unsigned long long>(store_->content_hash()));
    lines_.push_back(std::string(hash) + " " + answer);
    return r ? *r : reply{};
  }
  /// Applies a command without recording it. The next hash includes its effect.
  void quietly(const command& c, const session_call& call) {
    (*this)(c, call);
    lines_.pop_back();
  }
  /// Records the sizes that count for the quota and the limit of history.
  void bytes() {
    lines_.push_back("stored " + std::to_string(store_->stored_bytes()) + ", history " +
                     std::to_string(store_->history_bytes()));
  }
  [[nodiscard]] store& state() { return *store_; }
  [[nodiscard]] std::vector<std::string> take() { return std::exchange(lines_, {}); }

 private:
  static constexpr std::size_t shown = 60;
  std::unique_ptr<store> store_;
  std::vector<std::string> lines_;
};

session_id opened(const reply& r) {
  const auto* o = std::get_if<open_session_reply>(&r.body);
  return o == nullptr ? session_id() : o->session;
}

txn reads_of(std::size_t operations) {
  txn t;
  for (std::size_t i = 0; i < operations; ++i) t.success.push_back({range_request{.key = "absent"}});
  return t;
}

} // namespace

TEST_CASE("a log leads to the same state in every version and build") {
  transcript t(std::make_unique<store>(options{}));
  t(put{.key = "a", .value = "1"});
  t(put{.key = "a", .value = "2", .prev_kv = true});
  t(configure{.history_bytes_max = history_bytes_least}); // the other settings get their defaults
  t(configure{.quota_bytes = 2 * history_bytes_least});
  t(configure{.quota_bytes = 2 * history_bytes_least - 1});
  t(raise_level{age_level});
  t(grant_lease{.ttl_s = 1});
  t(grant_lease{.id = lease_id(5), .ttl_s = 60});
  t(put{.key = "b", .value = "leased", .lease = lease_id(5)});
  t(checkpoint_leases{{{lease_id(5), log_index(8), 30'000}}});
  t.bytes();

  // Two items that just fit into an answer, then one more byte.
  const std::string half(reply_bytes_max / 2 - reply_item_bytes - 2, 'h');
  t(put{.key = "h1", .value = half});
  t(put{.key = "h2", .value = half});
  txn both;
  both.success.push_back({range_request{.key = "h", .range_end = "i"}});
  t(both);
  t(put{.key = "h1", .value = half + "+"});
  t(both);
  t(delete_range{.key = "h", .range_end = "i", .prev_kv = true});
  t(delete_range{.key = "h", .range_end = "i"});
  t.bytes();

  // Answers that a session keeps: as many transactions as possible, and one previous value that just fits.
  const session_id reader = opened(t(open_session{.nonce = 7, .idle_ms_max = 60'000}));
  for (std::uint64_t i = 1; i <= 28; ++i) t.quietly(reads_of(8), {.session = reader, .sequence = i});
  for (std::uint64_t i = 29; i <= 31; ++i) t(reads_of(8), {.session = reader, .sequence = i});
  t(reads_of(8), {.session = reader, .sequence = 30});
  t(reads_of(8), {.session = reader, .sequence = 31});
  const session_id writer = opened(t(open_session{.nonce = 8, .idle_ms_max = 60'000}));
  t(put{.key = "v", .value = std::string(session_answer_bytes_max - 185, 'v')});
  t(put{.key = "v", .value = std::string(session_answer_bytes_max - 184, 'w'), .prev_kv = true},
    {.session = writer, .sequence = 1});
  t(put{.key = "v", .value = "x", .prev_kv = true}, {.session = writer, .sequence = 2, .answered = 1});
  t(put{.key = "v", .value = "x", .prev_kv = true}, {.session = writer, .sequence = 2, .answered = 1});
  t(pass_time{20'000});

  const std::unique_ptr<store> copy = restored(t.state());
  CHECK(copy->stored_bytes() == t.state().stored_bytes());
  CHECK(copy->history_bytes() == t.state().history_bytes());
  t(compact{revision(4)});
  t(expire_lease{lease_id(5), log_index(8)});
  t(pass_time{50'000});
  t.bytes();
  const std::vector<std::string> came = t.take();
  const std::vector<std::string> first{
      "11f4d66cf2815673 r2: put",
      "7efba41cc978680e r3: put was [a=1 c2 m2 v1]",
      "6876db91cbe83eee r3: settings 100000 1048576 4294967296 0",
      "7b13bec98190a8bb r3: settings 100000 1048576 2097152 0",
      "7b13bec98190a8bb history.bytes_max must be 1 MiB or more, and at most half of... 160",
      "addd0a3a5fd01088 r3: done",
      "5ee08cd3101e215d r3: lease 101082883547305647 for 2 s",
      "b98d78dbf52b04c6 r3: lease 5 for 60 s",
      "09208bbb50766eb9 r4: put",
      "693fdeef63b56418 r4: done",
      "stored 794, history 161",
      "47fdaa51abc26a5f r5: put",
      "bf0ae254211faa05 r6: put",
      "bf0ae254211faa05 r6: yes {r6 2/2 [h1=hhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhh... 1048489",
      "a782bebb7ff0442f r7: put",
      "a782bebb7ff0442f the answer would take more than 1 MiB; nothing was changed. ... 168",
      "a782bebb7ff0442f the answer would take more than 1 MiB; nothing was changed. ... 168",
      "034b30a1cd971e3b r8: deleted 2 []",
      "stored 1574105, history 1573472",
      "a97ddc597a0c42ac r8: session",
      "16ed48516228afa8 r8: yes {r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 ... 96",
      "021c3fe1ce1bd734 r8: yes {r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 ... 96",
      "401f0358e4e419b9 r8: yes {r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 ... 96",
      "401f0358e4e419b9 r8: yes {r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 []; r8 0/0 ... 96",
      "401f0358e4e419b9 the command took effect earlier, but its answer was too larg... 98",
      "219d66d9758d03bd r8: session",
      "c05fb24608449251 r9: put",
      "b5e83d1be7966bd3 r10: put was [v=vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv... 32609",
      "6ba46a90ea58991f r11: put was [v=wwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwwww... 32611",
      "6ba46a90ea58991f the command took effect earlier, but its answer was too larg... 99",
      "900893a06ecf1b8b r11: done",
      "5679022dfea5adec r11: compacted",
      "ef3e7afa4a73fedc r12: done",
      "f2ce3b47f8c6fa2f r12: done",
      "stored 1639401, history 1638949",
  };
  for (std::size_t i = 0; i < std::max(first.size(), came.size()); ++i)
    CHECK((i < came.size() ? came[i] : "") == (i < first.size() ? first[i] : ""));
}

} // namespace quorumd::kv::test::replicated_test
