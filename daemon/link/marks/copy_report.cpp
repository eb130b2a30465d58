#include "daemon/link/marks/copy_report.hpp"

#include <absl/strings/escaping.h>

namespace quorumd::link {
namespace {

client::link_mode mode_in(const kv::store& s, std::string_view prefix) {
  const std::string key = mode_key_of(prefix);
  const auto found = s.range({.key = key, .range_end = {}});
  for (const auto mode : {client::link_mode::good, client::link_mode::strained})
    if (found && !found->kvs.empty() && found->kvs.front().value == client::name_of(mode)) return mode;
  return client::link_mode::cut_off;
}

/// Only the process that told the time can measure the age whatever happens to the calendar. Both ends of the interval
/// are rounded down, so it gets a millisecond more.
void set_age(client::link_row& row, const moment& as_of, const moment& now) {
  if (as_of.unix_ms == 0) return;
  row.by_calendar = as_of.boot != now.boot;
  const std::uint64_t from = row.by_calendar ? as_of.unix_ms : as_of.boot_ms;
  const std::uint64_t to = row.by_calendar ? now.unix_ms : now.boot_ms;
  if (to >= from) row.age = std::chrono::milliseconds(to - from + 1);
}

} // namespace

moment moment_of(const coro::clock& c, boot_id boot) {
  return {.unix_ms = c.calendar_ms(), .boot = boot, .boot_ms = c.boot_us() / 1000};
}

client::links_reply report_copies(const kv::store& s, const moment& now) {
  client::links_reply out;
  if (s.copies() == nullptr) return out;
  for (const auto& [prefix, record] : s.copies()->all()) {
    const kv::version* committed = record->at(s.current()); // a command may be under way
    if (committed == nullptr) continue;
    out.more = out.rows.size() == client::link_rows_max;
    if (out.more) break;
    client::link_row& row = out.rows.emplace_back(client::link_row{.prefix = std::string(prefix)});
    row.mode = mode_in(s, prefix);
    const std::optional<mark> m = mark::parse(committed->value());
    if (!m) {
      row.note = "its checkpoint cannot be read. Run 'quorumd link reset' or 'quorumd link release'";
      continue;
    }
    row.other = m->home;
    row.whole = m->whole;
    row.revision = m->revision;
    row.bytes = m->bytes;
    if (m->diverged) row.note = diverged_text;
    set_age(row, m->as_of, now);
  }
  return out;
}

std::string explain(const kv::error& e, const kv::store& s) {
  if (e.code() != kv::errc::is_copy || s.copies() == nullptr) return e.message();
  for (const auto& [prefix, record] : s.copies()->all()) {
    if (record->newest().create() != e.bound()) continue;
    const std::optional<mark> m = mark::parse(record->newest().value());
    const std::string home = m && !m->home.empty() ? "the cluster " + m->home : "another cluster";
    return "the keys under '" + absl::CHexEscape(std::string(prefix)) + "' are a read-only copy. Their source is " +
           home;
  }
  return e.message();
}

} // namespace quorumd::link
