#include "daemon/kv/history.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/standby_writer.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace quorumd::kv::test::standby_test {
namespace {

using step_body = decltype(standby_step::what);

std::string take_step(machine& m, step_body what) {
  return m(standby_step{.what = std::move(what)});
}

source_record first_version(std::string_view key, std::uint64_t at, std::uint64_t lease = 0) {
  return {
      .key = key, .value = "v", .create = revision(at), .mod = revision(at), .version = 1, .lease = lease_id(lease)};
}

/// A whole standby with the key `a`, at revision 10.
void make_standby(machine& m) {
  REQUIRE(take_step(m, steps::begin_copy{revision(10)}) == "r10: applied");
  REQUIRE(take_step(m, steps::copy_keys{{first_version("a", 7)}, true}) == "r10: applied");
}

/// A snapshot that is taken a few records at a time.
class slow_snapshot {
 public:
  explicit slow_snapshot(store& s)
      : cursor_(s)
      , builder_({}, cursor_.header()) {
    if (cursor_.standby().is_supported()) REQUIRE(builder_.add(cursor_.standby().head(), {}).has_value());
    for (const auto& part : cursor_.standby().staged()) REQUIRE(builder_.add({}, part->records()).has_value());
    while (!cursor_.leases().done())
      for (const lease_record& l : cursor_.leases().next(10)) REQUIRE(builder_.add(l).has_value());
  }

  /// Null before the last record. The builder compares the hash.
  std::unique_ptr<store> advance() {
    for (const record_view& r : cursor_.next(300)) REQUIRE(builder_.add(r).has_value());
    if (!cursor_.done()) return nullptr;
    auto built = builder_.finish();
    REQUIRE(built.has_value());
    return std::move(*built);
  }

 private:
  snapshot_cursor cursor_;
  store_builder builder_;
};

/// A source with random writes, and a standby that a replicator follows it with. The standby is snapshotted between any
/// two slices, and replaced by its snapshots.
class replication_trial {
 public:
  explicit replication_trial(std::uint64_t seed)
      : random_(seed) {}

  void run() {
    for (int round = 0; round != 400; ++round) {
      for (std::uint64_t n = below(4); n != 0; --n) write_to_source();
      if (!target_->standby().is_active() || (below(60) == 0 && source_.s.current() > target_->current()))
        step(steps::begin_copy{source_.s.current()});
      if (below(3) != 0) follow();
      if (target_->standby().is_copying() && below(2) == 0) copy_page();
      if (target_->standby().head().phase == standby_phase::following) compare();
      if (below(15) == 0) step(steps::compact{target_->current() - below(target_->current().value())});
      if (below(25) == 0) restart();
    }
    snapshots_.clear();
  }
  [[nodiscard]] int comparisons() const { return comparisons_; }

 private:
  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }
  std::string any_key() { return "k" + std::to_string(10 + below(40)); }

  void write_to_source() {
    const std::string key = any_key();
    const std::string other = any_key();
    const std::string value = std::string(below(2) == 0 ? 700 : 1, 'x') + std::to_string(random_());
    const lease_id lease(1 + below(3));
    switch (below(12)) {
    case 0:
      return (void)source_(delete_range{.key = key, .range_end = below(4) == 0 ? other : ""});
    case 1:
      return (void)source_(grant_lease{.id = lease, .ttl_s = 60});
    case 2:
      return (void)source_(revoke_lease{lease});
    case 3:
      return (void)source_(
          txn{{}, {{put{.key = other, .value = value}}, {delete_range{.key = key}}, {put{.key = "a"}}}, {}});
    default:
      return (void)source_(put{.key = key, .value = value, .lease = below(3) == 0 ? lease : lease_id()});
    }
  }

  source_record record_of(const key_value_view& v) {
    return {v.key, values_.emplace_back(v.value.text()), v.create_revision, v.mod_revision, v.version, v.lease};
  }

  void step(step_body what) {
    standby_step next{.what = std::move(what)};
    if (!next.records().empty())
      step(steps::set_leases{{{lease_id(1), 60}, {lease_id(2), 1 + std::int64_t(below(99))}, {lease_id(3), 60}}});
    next.after = target_->standby().head().sequence;
    const command c = std::move(next);
    index_ = index_.next();
    target_->begin(index_, c);
    for (const std::uint64_t hash = target_->content_hash(); !target_->proceed(1 + below(8));) {
      REQUIRE(target_->content_hash() == hash);
      disturb();
    }
    const result<reply> r = target_->finish();
    REQUIRE(text(r) == "r" + std::to_string(target_->current().value()) + ": applied");
    REQUIRE(target_->content_hash() == target_->recompute_content_hash());
    disturb();
  }

  void disturb() {
    (void)target_->compact_step(below(4));
    move_some(*target_, below(8));
    if (snapshots_.size() < 3 && below(6) == 0) snapshots_.push_back(std::make_unique<slow_snapshot>(*target_));
    std::erase_if(snapshots_, [this](const auto& s) { return below(4) == 0 && s->advance() != nullptr; });
  }

  void restart() {
    snapshots_.clear();
    std::unique_ptr<store> built;
    for (slow_snapshot s(*target_); !built;) built = s.advance();
    CHECK(built->stored_bytes() == target_->stored_bytes());
    CHECK(built->standby().head() == target_->standby().head());
    target_ = std::move(built);
  }

  void copy_page() {
    const std::string from = std::max(target_->standby().head().copied_to, std::string(rest));
    const auto page =
        source_.s.range({.key = from, .range_end = rest, .limit = 1 + below(8), .revision = target_->current()});
    steps::copy_keys keys{.records = {}, .is_last = !page->more};
    for (const key_value_view& v : page->kvs) keys.records.push_back(record_of(v));
    step(std::move(keys));
  }

  void follow() {
    if (target_->current() == source_.s.current()) return;
    const bool stages = below(4) == 0;
    const revision through = target_->current() + (stages ? 1 : 1 + below(source_.s.current() - target_->current()));
    const history all(source_.s);
    std::vector<source_record> records;
    for (std::size_t i = all.find({target_->current().next()}); i != all.find({through.next()}); ++i)
      if (!target_->standby().is_copying() || all.key(i) < target_->standby().head().copied_to)
        records.push_back(record_of(all[i].kv));
    if (!stages || records.empty()) return step(steps::replay{through, std::move(records)});
    for (const source_record& r : records) {
      step(steps::stage{{r}});
      if (below(10) == 0) restart();
    }
    step(steps::commit{});
  }

  void compare() {
    const revision at = target_->compacted() + below(target_->current() - target_->compacted() + 1);
    const range_request everything{.key = rest, .range_end = rest, .revision = at};
    const auto own = target_->range(everything);
    const auto theirs = source_.s.range(everything);
    REQUIRE(own->kvs == theirs->kvs);
    const history own_events(*target_);
    const history their_events(source_.s);
    std::size_t j = their_events.find({at.next()});
    for (std::size_t i = own_events.find({at.next()}); i != own_events.size(); ++i, ++j) {
      REQUIRE(own_events[i].kv == their_events[j].kv);
      REQUIRE(own_events[i].prev == their_events[j].prev);
    }
    REQUIRE(j == their_events.find({target_->current().next()}));
    ++comparisons_;
  }

  std::mt19937_64 random_;
  machine source_;
  std::unique_ptr<store> target_ = std::make_unique<store>(options());
  log_index index_;
  std::vector<std::unique_ptr<slow_snapshot>> snapshots_;
  std::deque<std::string> values_;
  int comparisons_ = 0;
};

} // namespace

TEST_CASE("a standby has its source's keys and events at each revision, through new copies and snapshots") {
  int comparisons = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    replication_trial trial(seed);
    trial.run();
    comparisons += trial.comparisons();
  }
  CHECK(comparisons > 5000);
}

TEST_CASE("a standby refuses every other writer, and takes writes after it has opened") {
  machine m;
  make_standby(m);
  take_step(m, steps::set_leases{{{lease_id(5), 60}}});
  const log_index granted = m.index;
  const std::uint64_t hash = m.s.content_hash();
  const std::vector<command> writes{put{.key = "b"},
                                    delete_range{.key = "a"},
                                    txn{{}, {{put{.key = "b"}}}, {}},
                                    grant_lease{.id = {}, .ttl_s = 5},
                                    revoke_lease{lease_id(5)},
                                    expire_lease{lease_id(5), granted},
                                    compact{revision(10)},
                                    auth_command{add_role{"r"}}};
  for (const command& c : writes) CHECK(m(c) == text(result<reply>(error(errc::is_standby))));
  CHECK(m.s.content_hash() == hash);
  CHECK(take_step(m, steps::open{}) == "r10: misplaced"); // nobody has asked for it
  take_step(m, steps::request{.to = standby_request::promote});
  CHECK(take_step(m, steps::open{}) == "r10: applied");
  CHECK(m(put{.key = "a", .value = "w", .lease = lease_id(5)}) == "r11: put");
  CHECK(m.all() == "r11 1/1 [a=w c7 m11 v2 l5]");
  CHECK(take_step(m, steps::replay{revision(12), {first_version("b", 12)}}) == "r11: misplaced");
  CHECK(take_step(m, steps::begin_copy{revision(50)}) == "r11: misplaced"); // its keys may be the only copy
}

TEST_CASE("a step that does not continue the standby changes nothing") {
  machine m;
  make_standby(m);
  const std::uint64_t hash = m.s.content_hash();
  const source_record b = first_version("b", 11);
  CHECK(m(standby_step{.what = steps::replay{revision(11), {b}}, .after = 1}) == "r10: outdated");
  CHECK(take_step(m, steps::replay{revision(12), {first_version("b", 12)}}) == "r10: misplaced"); // a gap
  CHECK(take_step(m, steps::replay{revision(12), {b}}) == "r10: misplaced");
  CHECK(take_step(m, steps::replay{revision(12), {b, first_version("a", 12)}}) == "r10: differs");
  CHECK(take_step(m, steps::replay{revision(11), {b, b}}) == "r10: differs");
  CHECK(take_step(m, steps::replay{revision(11), {{.key = "absent", .mod = revision(11)}}}) == "r10: differs");
  CHECK(take_step(m, steps::replay{revision(11), {first_version("b", 11, 9)}}) == "r10: lacks a lease");
  CHECK(take_step(m, steps::copy_keys{{first_version("z", 3)}, true}) == "r10: misplaced");
  CHECK(take_step(m, steps::begin_copy{revision(10)}) == "r10: misplaced");
  CHECK(take_step(m, steps::commit{}) == "r10: misplaced");
  CHECK(take_step(m, steps::set_accounts{{{enable_auth{}}}}) == "r10: differs");
  CHECK(m.s.content_hash() == hash);

  take_step(m, steps::stage{{b, first_version("a", 11)}});
  CHECK(take_step(m, steps::commit{}) == "r10: differs");
  CHECK(m.all() == "r10 1/1 [a=v c7 m7 v1]");
  CHECK(m.s.content_hash() == m.s.recompute_content_hash());
}

TEST_CASE("a new copy waits for the readers of the old one") {
  machine m;
  make_standby(m);
  m.s.pin(revision(10));
  take_step(m, steps::begin_copy{revision(20)});
  const command copy = standby_step{.what = steps::copy_keys{{first_version("a", 7)}, true}};
  m.s.begin(m.index.next(), copy);
  for (int i = 0; i != 10; ++i) CHECK_FALSE(m.s.proceed(1000));
  CHECK(m.all(10) == "r20 1/1 [a=v c7 m7 v1]");
  m.s.unpin(revision(10));
  REQUIRE(m.s.proceed(1000));
  CHECK(text(m.s.finish()) == "r20: applied");
  CHECK(m.s.history_floor() == revision(21));
}

TEST_CASE("after a new copy, no earlier point is in the store's past, although the same leader goes on") {
  machine m;
  const timeline_id leader(7);
  m.s.begin_timeline(leader);
  make_standby(m);
  const auto verdict_on = [&](std::uint64_t at) {
    return m.s.timelines().trace({leader, revision(at)}, m.s.current()).is;
  };
  CHECK(verdict_on(10) == ancestry::verdict::own);
  take_step(m, steps::begin_copy{revision(20)});
  m.s.begin_timeline(leader);
  CHECK(verdict_on(10) == ancestry::verdict::unknown);
  CHECK(verdict_on(20) == ancestry::verdict::own);
  CHECK(timelines::is_sound(m.s.timelines().all(), m.s.current()));
}

TEST_CASE("staged deletions are bounded, although no quota counts them") {
  machine m;
  make_standby(m);
  const std::string key(1 << 20, 'k');
  int parts = 0;
  while (parts != 100 && take_step(m, steps::stage{{{.key = key, .mod = revision(11)}}}) == "r10: applied") ++parts;
  CHECK(parts == 32);
}

TEST_CASE("a forced promotion skips revisions, and a fence keeps them") {
  machine m;
  make_standby(m);
  CHECK(take_step(m, steps::open{.is_forced = true, .raise = number_max}) == "r10: misplaced");
  CHECK(take_step(m, steps::open{.is_forced = true, .raise = 1000}) == "r1010: applied");
  CHECK(m.s.compacted() == revision(1010));
  m(grant_lease{.id = lease_id(5), .ttl_s = 60});
  m(checkpoint_leases{{{lease_id(5), m.index, 1000}}});
  CHECK(take_step(m, steps::fence{}) == "r1010: applied");
  CHECK(take_step(m, steps::replay{revision(1011), {first_version("b", 1011, 5)}}) == "r1011: applied");
  take_step(m, steps::set_leases{{{lease_id(5), 0}}});
  take_step(m, steps::open{.is_forced = true});
  CHECK(m.keys(5) == "1: b");
  CHECK_FALSE(m.s.leases().find(lease_id(5))->remaining_ms); // its client may have renewed it elsewhere
}

TEST_CASE("the source's users replace the standby's, and nobody inherits an identity") {
  machine m;
  m(auth_command{add_user{"own", "hash"}});
  const identity own = *m.s.accounts().recognise({caller::kind::user, "own"});
  make_standby(m);
  const steps::set_accounts theirs{
      {{add_user{"ann", "h1"}}, {add_user{"root", "h2"}}, {grant_role{"root", "root"}}, {enable_auth{}}}};
  const std::uint64_t losses = m.s.accounts().losses();
  CHECK(take_step(m, theirs) == "r10: applied");
  CHECK(m.s.accounts().user_of(own) == nullptr);
  CHECK(m.s.accounts().losses() > losses);
  const command note = standby_step{.what = steps::note{}};
  CHECK(m.s.allows({caller::kind::user, "root"}, &note).has_value());
  CHECK(m.s.allows({caller::kind::user, "ann"}, &note).has_error());
}

TEST_CASE("the level of standbys does not bring the stricter rights of keyspaces") {
  machine m;
  m(raise_level{standby_level});
  CHECK(has_level(m.s, standby_level));
  CHECK(has_level(m.s, link_level));
  CHECK_FALSE(has_level(m.s, keyspace_level));
  CHECK(m(auth_command{add_role{"r"}}) == "r1: done");
}

} // namespace quorumd::kv::test::standby_test
