#include "daemon/marks/fleet.hpp"

#include "daemon/kv/copy_limits.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <random>

namespace quorumd::link {
namespace {

std::vector<kv::operation> random_changes(std::mt19937& random, int depth) {
  static const std::string value(1000, 'v');
  constexpr std::array keys{"c/a", "c/b", "c/c", "c/d", "c/e", "c/f", "quorumd-link/mark/c"};
  std::vector<kv::operation> list;
  for (auto n = random() % 4; n != 0; --n) {
    const char* const key = keys.at(random() % keys.size());
    if (const auto kind = random() % 5; kind < 2) {
      list.push_back({kv::put{.key = key, .value = std::string_view(value).substr(random() % value.size())}});
    } else if (kind < 4 || depth == 0) {
      list.push_back({kv::delete_range{.key = key, .range_end = kind == 2 ? "" : keys.at(random() % 6)}});
    } else {
      kv::txn t{.success = random_changes(random, depth - 1), .failure = random_changes(random, depth - 1)};
      if (random() % 2 == 0) t.compares.push_back({.key = key});
      list.push_back({std::move(t)});
    }
  }
  return list;
}

} // namespace

TEST_CASE("a site's report ages, stays text, and is not believed for ever") {
  using namespace std::chrono_literals;
  kv::store s({});
  const std::string text = report_text({.version = "1",
                                        .mode = client::link_mode::good,
                                        .reads = true,
                                        .read_age = 2s,
                                        .error = std::string(900, '\033'),
                                        .reports_every = 60s},
                                       {1000, boot_id(1), 0});
  (void)s.apply(log_index(1), kv::put{.key = "quorumd-link/report/a", .value = text});
  (void)s.apply(log_index(2), kv::put{.key = "quorumd-link/report/b", .value = "[]"});
  const auto after = [&](std::uint64_t ms) {
    client::links_reply all;
    add_sites(all, s, {1000 + ms, boot_id(2), 0});
    return all.sites;
  };
  CHECK(after(9999).at(0).read_age == 12s);
  CHECK(after(0).at(0).error == std::string(512, '?'));
  CHECK(after(170'000).at(0).mode == client::link_mode::good);
  CHECK(after(190'000).at(0).mode == client::link_mode::cut_off);
  CHECK(after(0).at(1).error == "its report cannot be read");
}

TEST_CASE("each copy leaves half of the free memory, and all copies leave a tenth") {
  constexpr std::uint64_t capacity = 1'000'000;
  kv::store s({});
  (void)s.apply(log_index(1), kv::raise_level{kv::link_level});
  const std::string value(9850, 'v');
  const auto fill = [&](const std::string& prefix) {
    const std::string mark_key = mark_key_of(prefix);
    for (int keys = 0;; ++keys) {
      const std::string key = prefix + std::to_string(keys);
      kv::txn t;
      t.success = {{kv::put{.key = key, .value = value}}, {kv::put{.key = mark_key}}};
      if (kv::copy_limits(s, capacity - s.stored_bytes()).objection_to(t)) return keys;
      REQUIRE(s.apply(s.applied().next(), t).has_value());
    }
  };
  CHECK(fill("a/") == 50);
  CHECK(fill("b/") == 24);
  CHECK(fill("c/") == 12);
  (void)s.apply(s.applied().next(), kv::put{.key = "quorumd-link/limit/d/", .value = "900000"});
  CHECK(fill("d/") == 3);
}

TEST_CASE("no transaction takes a copy beyond its limit") {
  const auto seed = std::random_device{}();
  CAPTURE(seed);
  std::mt19937 random(seed);
  kv::store s({});
  (void)s.apply(log_index(1), kv::raise_level{kv::link_level});
  (void)s.apply(log_index(2), kv::put{.key = "quorumd-link/limit/c/", .value = "1500"});
  std::uint64_t largest = 0;
  for (int n = 0; n != 5000; ++n) {
    kv::txn t{.compares = {{.key = "c/a"}}, .success = random_changes(random, 2), .failure = random_changes(random, 2)};
    for (auto* const list : {&t.success, &t.failure}) list->push_back({kv::put{.key = "quorumd-link/mark/c/"}});
    if (!kv::copy_limits(s, UINT64_MAX).objection_to(t)) (void)s.apply(s.applied().next(), t);
    largest = std::max(largest, s.copies()->bytes_of("c/"));
  }
  CHECK(largest <= 1500);
  CHECK(largest > 1400);
}

TEST_CASE("a member does not spend its last tenth on the keys that another member has copied") {
  kv::store s({});
  (void)s.apply(log_index(1), kv::raise_level{kv::link_level});
  const std::string value(5000, 'v');
  const kv::txn t{.success = {{kv::put{.key = "c/a", .value = value}}, {kv::put{.key = "quorumd-link/mark/c/"}}}};
  REQUIRE(s.apply(log_index(2), t).has_value());
  const auto admits = [&](std::uint64_t charged) {
    const kv::writer_quota quota{10'000, 4500, [charged](const kv::put&) { return charged; }};
    return !kv::copy_limits(s, UINT64_MAX, 0, quota).objection_to(t);
  };
  CHECK(admits(0));
  CHECK_FALSE(admits(5000));
}

TEST_CASE("setting a mark visits none of the copy's keys") {
  kv::store s({});
  const auto apply = [&](const kv::command& c) { REQUIRE(s.apply(s.applied().next(), c).has_value()); };
  const auto was_scanned = [&] { return s.copies()->all().at("c/").bytes.has_value(); };
  apply(kv::raise_level{kv::link_level});
  apply(kv::put{.key = "c/a"});
  int scans = 0;
  for (int n = 0; n != 10; ++n) {
    apply(kv::delete_range{.key = "quorumd-link/mark/c/"});
    apply(kv::put{.key = "quorumd-link/mark/c/"});
    scans += was_scanned() ? 1 : 0;
  }
  CHECK(scans == 0);
  const std::uint64_t one_key = s.copies()->bytes_of("c/");
  apply(kv::txn{.success = {{kv::put{.key = "c/b"}}, {kv::put{.key = "quorumd-link/mark/c/"}}}});
  CHECK(s.copies()->all().at("c/").bytes == 2 * one_key); // without a second scan
}

TEST_CASE("sites that write keep their own rows, and a later checkpoint outdates a stale report") {
  using namespace std::chrono_literals;
  kv::store s({});
  const std::string text = report_text({.version = "1", .reports_every = 60s}, {1000, boot_id(1), 0});
  for (const char* key : {"quorumd-link/report/m1/s", "quorumd-link/report/m2/s"})
    (void)s.apply(s.applied().next(), kv::put{.key = key, .value = text});
  client::links_reply all{
      .rows = {{.prefix = "m1/s/", .other = "s", .age = 1s}, {.prefix = "m2/s/", .other = "s", .age = 550s}}};
  add_sites(all, s, {601'000, boot_id(2), 0});
  CHECK(all.sites.at(0).version.empty());
  CHECK(all.sites.at(1).version == "1");
}

} // namespace quorumd::link
