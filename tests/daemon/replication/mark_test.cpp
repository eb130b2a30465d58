#include "daemon/marks/copy_report.hpp"

#include <doctest/doctest.h>

#include <random>

namespace quorumd::link {
namespace {

/// Stored marks have this text, so every later version must read it.
constexpr std::string_view stored_mark =
    R"({"as_of":"2026-12-27T09:22:02.459Z","whole":false,"revision":11,"home":"centre","home_id":"809b","bytes":7840,)"
    R"("boot":"00000000000000a1","boot_ms":5000,"whole_at":9,"pass":{"step":"sweep","since":11,"first":20,"at":30,)"
    R"("next":"632f00ff"}})";

} // namespace

TEST_CASE("a mark keeps its text, which sorts by its time") {
  mark m = mark::parse(stored_mark).value();
  CHECK(m.text() == stored_mark);
  CHECK(m.pass->next == std::string("c/\0\xff", 4));
  CHECK(mark::parse(mark().text()) == mark());
  m.timeline = kv::timeline_id(UINT64_MAX);
  m.changed = {kv::timeline_id(7), revision(30)};
  m.accepted_ms = 5;
  m.followed_ms = 6;
  CHECK(mark::parse(m.text()) == m);
  std::string before;
  for (const std::uint64_t ms : {0UL, 1UL, 999UL, 1000UL, 1'798'363'322'459UL, UINT64_MAX}) {
    m.as_of.unix_ms = ms;
    CHECK(std::exchange(before, m.text()) < m.text());
  }
  m.pass->next.resize(1'000'000, '\xff');
  CHECK(mark::parse(m.text()).has_value());
}

TEST_CASE("a damaged mark is refused, or has only plain texts") {
  std::mt19937 random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string text(stored_mark);
    for (auto n = random() % 3; n != 3; ++n) text[random() % text.size()] = "0-9\"{}[],:e\\n\x1b\xff"[random() % 15];
    const std::optional<mark> m = mark::parse(text);
    if (!m) continue;
    CHECK(m->home == plain_name(m->home));
    CHECK(mark::parse(m->text()) == m);
  }
}

TEST_CASE("the member that told the time knows the age, whatever its calendar says") {
  kv::store s({});
  (void)s.apply(log_index(1), kv::raise_level{kv::link_level});
  (void)s.apply(log_index(2), kv::put{.key = "quorumd-link/mark/c/", .value = stored_mark});
  const std::uint64_t as_of = mark::parse(stored_mark)->as_of.unix_ms;
  const auto row = [&](moment now) { return report_copies(s, now).rows.at(0); };
  CHECK(row({as_of - 3'600'000, boot_id(0xa1), 7000}).age == std::chrono::milliseconds(2001));
  CHECK(row({as_of + 500, boot_id(7), 1}).by_calendar);
  CHECK_FALSE(row({as_of - 1, boot_id(7), 1}).age.has_value());
  CHECK(
      explain(s.apply(log_index(3), kv::put{.key = "c/a"}).error(), s).ends_with("Their source is the cluster centre"));
}

} // namespace quorumd::link
