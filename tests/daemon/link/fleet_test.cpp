#include "daemon/link/marks/fleet.hpp"

#include "daemon/kv/copy_limits.hpp"

#include <doctest/doctest.h>

namespace quorumd::link {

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
      if (!kv::copy_limits(s, capacity - s.stored_bytes()).objection_to(t).empty()) return keys;
      REQUIRE(s.apply(s.applied().next(), t).has_value());
    }
  };
  CHECK(fill("a/") == 50);
  CHECK(fill("b/") == 24);
  CHECK(fill("c/") == 12);
  (void)s.apply(s.applied().next(), kv::put{.key = "quorumd-link/limit/d/", .value = "900000"});
  CHECK(fill("d/") == 3);
}

} // namespace quorumd::link
