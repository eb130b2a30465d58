#include "daemon/marks/copy_report.hpp"

#include "daemon/kv/copy_limits.hpp"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <format>
#include <map>
#include <tuple>

namespace quorumd::link {
namespace {

client::link_mode mode_in(const kv::store& s, std::string_view prefix) {
  const std::string key = mode_key_of(prefix);
  const auto found = s.range({.key = key, .range_end = {}});
  return mode_named(found && !found->kvs.empty() ? found->kvs.front().value : "");
}

/// The rows of `base`, unless another member runs their links better.
std::vector<client::link_row> best_rows(const client::links_reply& base, std::span<const client::links_reply> all) {
  std::map<std::pair<std::string_view, bool>, std::pair<const client::link_row*, bool>> best;
  for (const client::link_row& r : base.rows) best[{r.prefix, r.is_copy}] = {&r, base.runs_link(r)};
  for (const client::links_reply& member : all)
    for (const client::link_row& r : member.rows) {
      if (!member.runs_link(r)) continue;
      auto& [row, is_run] = best[{r.prefix, r.is_copy}];
      if (!std::exchange(is_run, true) || std::tie(r.mode, r.revision) > std::tie(row->mode, row->revision)) row = &r;
    }
  std::vector<client::link_row> rows;
  rows.reserve(best.size());
  for (const auto& [direction, found] : best) rows.push_back(*found.first);
  return rows;
}

/// A member that is cut off from its cluster has stale reports.
std::vector<client::site_row> newest_sites(const client::links_reply& base, std::span<const client::links_reply> all) {
  constexpr auto never = std::chrono::milliseconds::max();
  std::vector<client::site_row> sites = base.sites;
  for (client::site_row& site : sites)
    for (const client::links_reply& member : all) {
      const auto its = std::ranges::lower_bound(member.sites, site.name, {}, &client::site_row::name);
      if (its != member.sites.end() && its->name == site.name &&
          its->report_age.value_or(never) < site.report_age.value_or(never))
        site = *its;
    }
  return sites;
}

} // namespace

client::link_mode mode_named(std::string_view name) {
  for (const auto mode : {client::link_mode::good, client::link_mode::strained})
    if (name == client::name_of(mode)) return mode;
  return client::link_mode::cut_off;
}

/// Only the process that told the time can measure the age whatever happens to the calendar. Both ends of the interval
/// are rounded down, so it gets a millisecond more.
std::optional<std::chrono::milliseconds> age_of(const moment& then, const moment& now) {
  const std::uint64_t from = then.boot == now.boot ? then.boot_ms : then.unix_ms;
  const std::uint64_t to = then.boot == now.boot ? now.boot_ms : now.unix_ms;
  if (then.unix_ms == 0 || to < from) return std::nullopt;
  return std::chrono::milliseconds(to - from + 1);
}

moment moment_of(const coro::clock& c, boot_id boot) {
  return {.unix_ms = c.calendar_ms(), .boot = boot, .boot_ms = c.boot_us() / 1000};
}

client::links_reply report_copies(const kv::store& s, const moment& now, std::uint64_t free_bytes) {
  const kv::copy_limits limits(s, free_bytes);
  client::links_reply out;
  if (s.copies() == nullptr) return out;
  for (const auto& [prefix, copy] : s.copies()->all()) {
    const kv::version* committed = copy.mark->at(s.current()); // a command may be under way
    if (committed == nullptr) continue;
    out.more = out.rows.size() == client::link_rows_max;
    if (out.more) break;
    client::link_row& row = out.rows.emplace_back(client::link_row{.prefix = std::string(prefix)});
    row.mode = mode_in(s, prefix);
    row.standby = true;
    row.size_bytes = s.copies()->bytes_of(prefix);
    row.limit_bytes = limits.of(prefix);
    const std::optional<mark> m = mark::parse(kv::value_view(*committed));
    row.is_stopped = !m || m->diverged;
    if (!m) {
      row.note = "its checkpoint cannot be read. Run 'quorumd link reset' or 'quorumd link release'";
      continue;
    }
    row.other = m->home;
    row.whole = m->whole;
    row.revision = m->revision;
    row.bytes = m->bytes;
    if (m->diverged) row.note = diverged_text;
    row.by_calendar = m->as_of.unix_ms != 0 && m->as_of.boot != now.boot;
    row.age = age_of(m->as_of, now);
  }
  return out;
}

client::links_reply merged(std::span<const client::links_reply> all) {
  const auto knowledge = [](const client::links_reply& l) {
    const auto is_linked = [](const client::link_row& r) { return r.mode != client::link_mode::cut_off; };
    return std::tuple(l.runs, l.rows.size(), std::ranges::count_if(l.rows, is_linked));
  };
  client::links_reply out = *std::ranges::max_element(all, {}, knowledge);
  out.rows = best_rows(out, all);
  out.sites = newest_sites(*std::ranges::max_element(all, {}, [](const auto& l) { return l.sites.size(); }), all);
  for (client::link_row& row : out.rows) {
    for (const client::links_reply& other : all) {
      const auto its = std::ranges::lower_bound(other.rows, row.prefix, {}, &client::link_row::prefix);
      if (its == other.rows.end() || its->prefix != row.prefix || !its->age || its->by_calendar) continue;
      if (!row.age || row.by_calendar || *its->age < *row.age) row.age = its->age;
      row.by_calendar = false;
    }
  }
  return out;
}

std::string explain(const kv::error& e, const kv::store& s) {
  if (e.code() != kv::errc::is_copy || s.copies() == nullptr) return e.message();
  for (const auto& [prefix, copy] : s.copies()->all()) {
    if (copy.mark->newest().create() != e.bound()) continue;
    const std::optional<mark> m = mark::parse(kv::value_view(copy.mark->newest()));
    const std::string home = m && !m->home.empty() ? std::format("the cluster {}", m->home) : "another cluster";
    return std::format("the keys under '{}' are a read-only copy. Their source is {}",
                       absl::CHexEscape(std::string(prefix)), home);
  }
  return e.message();
}

} // namespace quorumd::link
