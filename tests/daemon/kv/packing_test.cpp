// Similar values are stored once, and nobody can tell from the answers.
#include "daemon/kv/history.hpp"
#include "daemon/kv/reading.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/value_delta.hpp"
#include "tests/daemon/kv/auth_rig.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace quorumd::kv::test::packing_test {
namespace {

class value_source {
 public:
  explicit value_source(std::uint64_t seed)
      : random_(seed) {}

  std::size_t below(std::size_t n) { return random_() % n; }
  std::string noise(std::size_t bytes) {
    std::string made(bytes, '\0');
    for (char& c : made) c = static_cast<char>(random_());
    return made;
  }
  /// The text with one piece replaced by another of about that size.
  std::string edited(std::string text, std::size_t bytes = 20) {
    return text.replace(below(text.size()), bytes, noise(bytes / 2 + below(bytes + 1)));
  }

 private:
  std::mt19937_64 random_;
};

void write(store& s, std::string_view key, std::string_view value) {
  REQUIRE(s.apply(s.applied().next(), put{.key = key, .value = value}, {}, the_member_itself).has_value());
}

void compact_all(store& s) {
  (void)s.apply(s.applied().next(), compact{.revision = s.current()});
  while (s.compact_step(100)) {
  }
}

std::string value_at(const store& s, std::string_view key, revision at = {}) {
  return std::string(s.range({.key = key, .revision = at}).value().kvs.at(0).value);
}

/// Builds a store from the cursor. `meanwhile` runs after each slice.
std::unique_ptr<store> reloaded(snapshot_cursor& c, const auto& meanwhile, const restoration& how = {}) {
  store_builder b(options{}, c.header(), how);
  if (c.savings()) b.add(*c.savings());
  for (; !c.done(); meanwhile())
    for (const record_view& r : c.next(8192)) REQUIRE(b.add(r).has_value());
  return b.finish().value();
}

std::unique_ptr<store> reloaded(store& s, snapshot_scope scope, const restoration& how = {}) {
  snapshot_cursor c(s, scope);
  return reloaded(c, [] {}, how);
}

std::int64_t saved(const store& s) {
  return s.savings().all_bytes();
}

/// The values, deltas and bases in a packed snapshot, before its compression.
std::size_t snapshot_bytes_of(store& s) {
  std::size_t bytes = 0;
  for (snapshot_cursor c(s, snapshot_scope::packed); !c.done();) {
    std::set<const void*> bases;
    for (const record_view& r : c.next(std::size_t{256} * 1024))
      bytes += r.value.size() + (bases.insert(r.base.data()).second ? r.base.size() : 0);
  }
  return bytes;
}

/// Writes, deletes and compacts at random, with a few families of values, and remembers every revision.
class packing_walk {
 public:
  explicit packing_walk(std::uint64_t seed)
      : source_(seed) {
    for (std::size_t n = 1 + source_.below(6); n != 0; --n)
      families_.push_back(source_.noise(200 + source_.below(source_.below(8) == 0 ? 100'000 : 3000)));
  }

  void step(store& s, bool moves = false) {
    if (moves) move_some(s, source_.below(30));
    const std::string key = "k" + std::to_string(source_.below(40));
    const std::size_t choice = source_.below(40);
    if (choice == 0) {
      (void)s.apply(s.applied().next(),
                    compact{.revision = s.current() - source_.below(1 + (s.current() - s.compacted()))});
    } else if (choice < 6) {
      (void)s.compact_step(source_.below(20));
    } else if (choice < 9) {
      REQUIRE(s.apply(s.applied().next(), delete_range{.key = key}).has_value());
      now_.erase(key);
    } else if (choice == 9 && now_.contains(key)) {
      REQUIRE(s.apply(s.applied().next(), put{.key = key, .ignore_value = true}).has_value());
    } else {
      write(s, key, now_[key] = next_value(key, choice));
    }
    if (now_.contains(key)) written_[{s.current(), key}] = now_[key];
  }

  void check(const store& s) const {
    for (const auto& [key, value] : now_) REQUIRE(value_at(s, key) == value);
    for (const auto& [place, value] : written_)
      if (place.first >= s.compacted()) REQUIRE(value_at(s, place.second, place.first) == value);
    REQUIRE(s.recompute_content_hash() == s.content_hash());
  }

 private:
  std::string next_value(const std::string& key, std::size_t choice) {
    if (choice < 13) return source_.noise(1 + source_.below(2000));
    const std::string& family = families_[source_.below(families_.size())];
    if (choice < 16) return family;
    const std::string& model = choice < 26 || now_[key].size() < 100 ? family : now_[key];
    return source_.edited(model, 1 + source_.below(model.size() / 5));
  }

  value_source source_;
  std::vector<std::string> families_;
  std::map<std::string, std::string> now_;
  std::map<std::pair<revision, std::string>, std::string> written_;
};

} // namespace

TEST_CASE("a delta gives its value back at every size, and any damage to it is refused or decodes within bounds") {
  value_source source(1);
  for (const std::size_t bytes : {400U, 32'767U, 32'768U, 32'769U, 70'000U, 200'000U}) {
    CAPTURE(bytes);
    const std::string base = source.noise(bytes);
    const std::string value = source.edited(base);
    std::string delta(bytes / 4, '\0');
    delta.resize(make_delta(base, value, delta).value());
    CHECK(delta.size() < 100 + bytes / 20);
    std::string back(size_after_delta(base, delta), '\0');
    CHECK(apply_delta(base, delta, back));
    CHECK(back == value);
    for (const std::size_t wanted : {std::size_t{1}, value.size() / 2, std::min<std::size_t>(32'768, value.size())}) {
      std::string first(wanted, '\0');
      CHECK(apply_delta(base, delta, first));
      CHECK(value.starts_with(first));
    }
    CHECK_FALSE(apply_delta(base, delta + "x", back));
    CHECK_FALSE(apply_delta(base, delta.substr(0, delta.size() - 1), back));
    for (int n = 0; n != 50; ++n) {
      std::string damaged = delta;
      damaged[source.below(damaged.size())] = static_cast<char>(source.below(256));
      (void)whole_value({.key = "k", .value = damaged, .lease = {}, .base = base}, back);
    }
    CHECK_FALSE(make_delta(base, source.noise(bytes), delta).has_value());
  }
}

TEST_CASE("versions of a key and of its neighbours share memory, and the quota counts them whole") {
  value_source source(2);
  const std::string model = source.noise(10'000);
  store s(options{});
  for (int round = 0; round != 3; ++round)
    for (int n = 0; n != 100; ++n) write(s, "pods/" + std::to_string(n), source.edited(model));
  CHECK(s.stored_bytes() > 3'000'000);
  CHECK(memory_bytes_of(s) < 250'000);
  CHECK(s.held_bytes() < 200'000);
  const range_request usage{.key = "p", .range_end = "q", .kind = range_kind::usage, .folder_depth = 1};
  CHECK(std::abs(s.range(usage).value().usage->at(0).saved_bytes - saved(s)) <= 300); // each rounds its share
}

TEST_CASE("a value stays whole if it is small, unlike the others, or much smaller than they are") {
  value_source source(3);
  const std::string model = source.noise(10'000);
  store s(options{});
  write(s, "a", model);
  SUBCASE("small") {
    for (int n = 0; n != 10; ++n) write(s, "b", model.substr(0, packed_bytes_min - 1));
  }
  SUBCASE("random") {
    for (int n = 0; n != 100; ++n) write(s, "b", source.noise(10'000));
  }
  SUBCASE("a part of a larger one") {
    write(s, "a", model.substr(0, 7'900));
  }
  CHECK(saved(s) == 0);
  CHECK(memory_bytes_of(s) == s.stored_bytes());
}

TEST_CASE("random values stop the search, which neither hurts known families nor hides new ones for long") {
  value_source source(4);
  const std::string known = source.noise(2000);
  const std::string later = source.noise(2000);
  store s(options{});
  write(s, "known", known);
  write(s, "known", source.edited(known));
  for (int n = 0; n != 200; ++n) write(s, "secret/" + std::to_string(n), source.noise(2000));
  std::int64_t before = saved(s);
  write(s, "known", source.edited(known));
  CHECK(saved(s) > before + 1800);
  before = saved(s);
  for (int n = 0; n != 300; ++n) write(s, "later", source.edited(later));
  CHECK(saved(s) > before + 270'000); // more than half of them
  CHECK(saved(s) < before + 596'000); // the first ones were not tried
}

TEST_CASE("a key leaves a base that fits it only poorly") {
  value_source source(5);
  const std::string common = source.noise(8000);
  const std::string own = common + source.noise(2000);
  store s(options{});
  write(s, "a", common + source.noise(2000));
  for (int n = 0; n != 200; ++n) write(s, "b", source.edited(own));
  CHECK(s.held_bytes() < 150'000); // 450,000 with the first base
}

TEST_CASE("keys with different permissions share no base, because sizes would tell their values") {
  const std::string secret = value_source(6).noise(2000);
  store s(options{});
  auth_rig rig(s);
  rig.role("b", permission_type::read_write, "b/", "b0");
  rig.role("d", permission_type::read, "d");
  rig.enable();
  for (const char* key : {"a/1", "b/1", "c/1", "d", "e"}) write(s, key, secret);
  CHECK(saved(s) == 0);
  write(s, "b/2", secret);
  CHECK(saved(s) == 2000);
  rig.must(delete_role{"b"});
  write(s, "b/0", secret);
  CHECK(saved(s) == 4000);
}

TEST_CASE("compares, orders, events and kept answers see the whole value") {
  value_source source(7);
  const std::string model = source.noise(1000);
  const std::string low = model + "1";
  const std::string high = model + "2";
  machine m;
  m(put{.key = "a", .value = model + "3"});
  m(put{.key = "b", .value = high});
  m(put{.key = "c", .value = low});
  REQUIRE(saved(m.s) > 1500);
  CHECK(m(txn{{{.key = "b", .target = compare_target::value, .value = high}}, {}, {}}) == "r4: yes {}");
  CHECK(m(txn{{{.key = "b", .target = compare_target::value, .value = low}}, {}, {}}) == "r4: no {}");
  const auto holds = [&](compare_relation relation, std::string_view operand) {
    const compare c{.key = "b", .target = compare_target::value, .relation = relation, .value = operand};
    return m(txn{{c}, {}, {}}) == "r4: yes {}";
  };
  CHECK(holds(compare_relation::not_equal, model));
  CHECK(holds(compare_relation::greater, model));
  CHECK(holds(compare_relation::greater, ""));
  CHECK(holds(compare_relation::less, high + "0"));
  const range_reply sorted = m.s.range({.key = "a", .range_end = "d", .target = sort_target::value}).value();
  CHECK(sorted.kvs.at(0).value == low);
  CHECK(sorted.kvs.at(1).value == high);

  const session_call call{.session = m.open(), .sequence = 1};
  const put replaces{.key = "b", .value = low, .prev_kv = true};
  const std::string first = m(replaces, call);
  const event e = history(m.s).next_of("b", m.s.current()).value();
  CHECK(e.kv.value == low);
  CHECK(e.prev.value().value == high);
  // A fresh value is decoded once, by its check.
  CHECK(history(m.s).next_of("b", m.s.current()).value().kv.value.text().data() == e.kv.value.text().data());
  m(compact{.revision = m.s.current()});
  m.finish_compaction();
  CHECK(m(replaces, call) == first);
}

TEST_CASE("a sort by value decodes only a few values in each slice, also at its end") {
  value_source source(12);
  const std::string model = source.noise(20'000);
  store s(options{});
  for (int n = 0; n != 300; ++n) write(s, "k" + std::to_string(n), source.edited(model));
  const range_request all{.key = "k", .range_end = "l", .keys_only = true, .target = sort_target::value};
  reading r(s, all);
  int slices = 1;
  while (!r.proceed(512)) ++slices;
  CHECK(slices >= 2 * 300);
  CHECK(r.take_range().value().kvs.size() == 300);
}

TEST_CASE(
    "at any size, the full size of a store bounds its snapshot, and its memory exceeds that by a quarter at most") {
  for (const std::size_t bytes : {500U, 10'000U, 100'000U, 250'000U, 1'000'000U}) {
    CAPTURE(bytes);
    value_source source(bytes);
    const std::string model = source.noise(bytes);
    store s(options{});
    for (std::size_t n = 0; n != std::min<std::size_t>(2000, 20'000'000 / bytes); ++n)
      write(s, std::to_string(n), source.edited(model));
    CHECK(snapshot_bytes_of(s) <= s.stored_bytes());

    store orphans(options{});
    for (std::size_t n = 0; n != 20; ++n) {
      const std::string first = source.noise(bytes);
      write(orphans, std::to_string(n), first);
      write(orphans, std::to_string(n), source.edited(first.substr(0, bytes - bytes * n / 100), bytes / 10));
    }
    compact_all(orphans);
    CHECK(memory_bytes_of(orphans) <= orphans.stored_bytes() / 4 * 5);
  }
}

TEST_CASE("a transaction that is undone returns what its packed values took") {
  const std::string large = value_source(8).noise(200'000);
  machine m;
  for (const char* key : {"a", "b1", "b2", "b3", "b4", "b5"}) m(put{.key = key, .value = large});
  const packing_savings before = m.s.savings();
  const std::uint64_t held_bytes = m.s.held_bytes();
  const std::string other = large + "!";
  const txn t{{}, {{put{.key = "a", .value = other}}, {range_request{.key = "a", .range_end = "c"}}}, {}};
  REQUIRE_FALSE(m.s.apply(m.index.next(), t).has_value());
  CHECK(m.s.savings() == before);
  CHECK(m.s.held_bytes() == held_bytes);
  CHECK(value_at(m.s, "a") == large);
}

TEST_CASE("a packed snapshot restores the memory even if no neighbour in it is similar") {
  value_source source(9);
  const std::string model = source.noise(5000);
  store s(options{});
  for (int n = 100; n != 300; ++n) write(s, std::to_string(n), source.edited(model));
  for (int n = 100; n != 300; ++n) write(s, std::to_string(n) + "/", source.noise(5000));
  CHECK(saved(s) > 900'000);
  CHECK(memory_bytes_of(*reloaded(s, snapshot_scope::packed)) == memory_bytes_of(s));
  CHECK(memory_bytes_of(*reloaded(s, snapshot_scope::packed, {.as_of = {}, .outline = true})) == memory_bytes_of(s));
}

TEST_CASE("a store that is built from a plain snapshot packs its values itself") {
  value_source source(10);
  const std::string model = source.noise(5000);
  store s(options{});
  for (int n = 0; n != 200; ++n) write(s, std::to_string(n % 50), source.edited(model));
  CHECK(memory_bytes_of(*reloaded(s, snapshot_scope::all)) < s.stored_bytes() / 8);
}

TEST_CASE("a builder refuses a packed record that does not decode, or whose base is too large") {
  const std::string base = value_source(11).noise(1000);
  std::string delta(250, '\0');
  delta.resize(make_delta(base, base.substr(0, 900), delta).value());
  const auto accepts = [](std::string_view value, std::string_view of) {
    store_builder b(options{}, {.applied = log_index(1), .current = revision(2), .compacted = {}, .settings = {}});
    const revision at(2);
    return b
        .add(record_view{.key = "k",
                         .value = value,
                         .create_revision = at,
                         .mod_revision = at,
                         .version = 1,
                         .lease = {},
                         .base = of})
        .has_value();
  };
  CHECK(accepts(delta, base));
  CHECK_FALSE(accepts(delta.substr(0, delta.size() - 1), base));
  CHECK_FALSE(accepts("\xff\xff\xff\xff", base));
  CHECK_FALSE(accepts("ab", base));
  CHECK_FALSE(accepts(delta, base + base));
}

TEST_CASE("in random runs, values read back, a snapshot never needs more memory, and all memory returns") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    packing_walk walk(seed);
    auto s = std::make_unique<store>(options{});
    for (int round = 0; round != 4; ++round) {
      for (int n = 0; n != 150; ++n) walk.step(*s);
      walk.check(*s);
      while (s->compact_step(100)) {
      }
      const packing_savings savings = s->savings();
      const std::uint64_t memory_bytes = memory_bytes_of(*s);
      spared_meter spared = 0;
      {
        snapshot_cursor c(*s, snapshot_scope::packed, &spared);
        const auto copy = reloaded(c, [&] { // compactions free what the cursor still needs
          for (int n = 0; n != 10; ++n) walk.step(*s);
        });
        CHECK(memory_bytes_of(*copy) <= memory_bytes);
        CHECK(copy->savings().live_bytes >= savings.live_bytes);
      }
      CHECK(spared == 0);
      s = reloaded(*s, round == 1 ? snapshot_scope::all : snapshot_scope::packed);
      walk.check(*s);
    }
    const std::int64_t live_bytes = s->savings().live_bytes;
    compact_all(*s);
    CHECK(saved(*s) == live_bytes);
    REQUIRE(s->apply(s->applied().next(), delete_range{.key = "k", .range_end = "l"}).has_value());
    write(*s, "z", "");
    compact_all(*s);
    CHECK(s->held_bytes() == 1);
    CHECK(saved(*s) == 0);
  }
}

TEST_CASE("in random runs, values read back while they move, and moving them all takes no more memory") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    packing_walk walk(seed);
    store s(options{});
    for (int n = 0; n != 300; ++n) walk.step(s, true);
    {
      snapshot_cursor c(s, snapshot_scope::packed);
      CHECK(reloaded(c, [&] { walk.step(s, true); })->content_hash() == c.header().content_hash);
    }
    s.move_step(SIZE_MAX);
    const std::uint64_t held_bytes = s.held_bytes();
    move_some(s, SIZE_MAX);
    CHECK(s.held_bytes() <= held_bytes);
    walk.check(s);
    REQUIRE(s.apply(s.applied().next(), delete_range{.key = "k", .range_end = "l"}).has_value());
    compact_all(s);
    s.the_compactor().forget_oldest_revision();
    compact_all(s);
    CHECK(s.pages().bytes() == 0);
    CHECK(saved(s) == 0);
  }
}

// Each value has a secret of its own in the place of its model's.
TEST_CASE("in random runs, a snapshot has only the secrets that a read can return") {
  constexpr std::size_t secret_bytes = 16;
  std::size_t hidden = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    value_source source(seed);
    const std::string model = source.noise(source.below(4) == 0 ? 70'000 : 1000);
    const std::size_t place = source.below(model.size() - secret_bytes);
    std::vector<std::string> secrets;
    store s(options{});
    const auto change = [&] {
      const std::string key = "k" + std::to_string(source.below(8));
      if (source.below(5) == 0)
        (void)s.apply(s.applied().next(), delete_range{.key = key});
      else
        write(s, key,
              std::string(model).replace(place, secret_bytes, secrets.emplace_back(source.noise(secret_bytes))));
      if (source.below(6) == 0) (void)s.apply(s.applied().next(), compact{.revision = s.current().prev()});
      (void)s.compact_step(source.below(4));
    };
    for (int n = 0; n != 60; ++n) change();

    std::string readable;
    for (snapshot_cursor c(s); !c.done();)
      for (const record_view& r : c.next(SIZE_MAX)) readable += r.value;
    std::string file;
    for (snapshot_cursor c(s, snapshot_scope::packed); !c.done(); change())
      for (const record_view& r : c.next(1)) file.append(r.base).append(r.value);
    for (const std::string& secret : secrets) {
      if (readable.contains(secret)) continue;
      REQUIRE_FALSE(file.contains(std::string_view(secret).substr(4, 6)));
      ++hidden;
    }
  }
  CHECK(hidden > 500);
}

TEST_CASE("a member that loads a packed snapshot goes on packing like the one that wrote it") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    value_source source(seed);
    const std::string model = source.noise(3000);
    const auto next = [&](std::initializer_list<store*> all) {
      const std::string key = std::to_string(source.below(60));
      const std::string value = source.edited(model, 1 + source.below(700));
      for (store* const s : all) write(*s, key, value);
    };
    store first(options{});
    for (int n = 0; n != 200; ++n) next({&first});
    const auto second = reloaded(first, snapshot_scope::packed);
    for (int n = 0; n != 200; ++n) next({&first, second.get()});
    snapshot_cursor a(first, snapshot_scope::packed);
    snapshot_cursor b(*second, snapshot_scope::packed);
    while (!a.done()) REQUIRE(std::ranges::equal(a.next(65'536), b.next(65'536)));
  }
}

} // namespace quorumd::kv::test::packing_test
