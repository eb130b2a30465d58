#include "daemon/health/cluster_notes.hpp"

#include "config/phrases/phrases.hpp"
#include "config/values.hpp"
#include "consensus/types/capacity.hpp"
#include "coro/utc.hpp"

#include <absl/strings/str_join.h>
#include <absl/time/time.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <format>
#include <optional>

namespace quorumd::health {
namespace {

using phrases::escaped_text;

constexpr std::int32_t certificate_warning_days = 30;
/// An archiver reports at least every two minutes, and retries a failed request for one.
constexpr std::uint64_t archive_age_max_ms = std::uint64_t{15} * 60 * 1000;

std::optional<condition> mixed_versions(status_rows rows) {
  std::uint16_t least = UINT16_MAX;
  std::uint16_t most = 0;
  for (const client::status_row& r : rows) {
    if (!r.error.empty()) continue;
    least = std::min(least, r.speaks);
    most = std::max(most, r.speaks);
  }
  if (least >= most) return {};
  std::vector<std::string> names;
  for (const client::status_row& r : rows)
    if (r.error.empty() && r.speaks == least) names.push_back(escaped_text(r.name));
  return condition{
      .code = name_of(code::mixed_versions),
      .title = "Members run different versions",
      .text = std::format("{}{} an older version.", absl::StrJoin(names, ", "), names.size() == 1 ? " runs" : " run"),
      .advice = "Upgrade to use newer features."};
}

std::optional<condition> nearly_full(status_rows rows) {
  std::vector<std::string> members;
  std::uint64_t quota = 0;
  for (const client::status_row& r : rows) {
    if (!is_nearly_full(r, rows)) continue;
    quota = quota_of(r);
    members.push_back(std::format("{} uses {} % of it", escaped_text(r.name), r.store_bytes * 100 / quota));
  }
  if (members.empty()) return {};
  condition c{.code = name_of(code::quota_nearly_used), .title = "The quota is nearly used"};
  const std::string is_used = std::format("{} is nearly used", config::format_size(quota));
  if (hotstuff_in(rows) != nullptr) {
    c.text = std::format("the charter's quota of {}", is_used);
    c.advice = "Delete keys, or approve a charter with a larger quota.";
  } else if (in_keyspace(rows)) {
    c.text = std::format("the keyspace's quota of {}: {}", is_used, absl::StrJoin(members, ", "));
    c.advice = std::format("Delete keys, or have it raised with '{}'.", quota_command(rows.front()));
  } else {
    c.text = std::format("storage.quota_bytes={}: {}", is_used, absl::StrJoin(members, ", "));
    c.advice = "Delete keys, or raise it with 'quorumd settings storage.quota_bytes=…'.";
  }
  c.text += ". Above it, puts are refused.";
  return c;
}

std::optional<condition> scarce_memory(status_rows rows) {
  std::vector<std::string> members;
  for (const client::status_row& r : rows) {
    if (r.memory_bytes == 0 || r.witness || !r.memory_alarm.empty()) continue;
    const std::uint64_t capacity = capacity_of(r.memory_bytes);
    if (r.stores_bytes < kv::nearly_used_from(capacity)) continue;
    members.push_back(std::format("{} holds {} MiB of the {} MiB that its memory limit of {} MiB allows.",
                                  escaped_text(r.name), r.stores_bytes >> 20, capacity >> 20, r.memory_bytes >> 20));
  }
  if (members.empty()) return {};
  return condition{.code = name_of(code::memory_nearly_used),
                   .title = "The memory is nearly used",
                   .text = absl::StrJoin(members, " "),
                   .advice = "Delete keys, or raise the limit."};
}

std::optional<condition> expiring_certificates(status_rows rows) {
  std::vector<std::string> members;
  for (const client::status_row& r : rows)
    if (r.certificate_days >= 0 && r.certificate_days < certificate_warning_days)
      members.push_back(std::format("{} has {} left", escaped_text(r.name),
                                    phrases::counted(static_cast<std::uint64_t>(r.certificate_days), "day")));
  if (members.empty()) return {};
  return condition{.code = name_of(code::certificate_expires),
                   .title = "Certificates expire soon",
                   .text = std::format("certificates expire: {}.", absl::StrJoin(members, ", ")),
                   .advice = "Run 'quorumd cert renew NAME' where ca.key is, and copy the file to the member. If the "
                             "member's log names a CA, renew that CA."};
}

std::optional<condition> raised_timeouts(status_rows rows) {
  std::vector<std::string> members;
  for (const client::status_row& r : rows) {
    if (!r.timing || r.timing->patience <= r.timing->configured) continue;
    if (r.timing->reason != client::patience_reason::calm && r.timing->reason != client::patience_reason::idle)
      members.push_back(std::format("{} has {}.", escaped_text(r.name), patience_text(*r.timing)));
  }
  if (members.empty()) return {};
  return condition{.code = name_of(code::election_timeout_raised),
                   .title = "A bad network has raised the election timeout",
                   .text = absl::StrJoin(members, " "),
                   .advice = "See 'quorumd timing'."};
}

std::optional<condition> skewed_clocks(status_rows rows) {
  std::vector<std::string> members;
  for (const client::status_row& r : rows)
    if (const absl::Duration skew = absl::Milliseconds(std::abs(r.clock_skew_ms)); skew >= absl::Seconds(1))
      members.push_back(std::format("{} is {}{}", r.name,
                                    absl::FormatDuration(absl::Trunc(skew + absl::Milliseconds(500), absl::Seconds(1))),
                                    r.clock_skew_ms > 0 ? " ahead" : " behind"));
  if (members.empty()) return {};
  return condition{.code = name_of(code::clock_skew),
                   .title = "Clocks differ",
                   .text = std::format("clocks differ from the members' median: {}.", phrases::listed(members)),
                   .advice = "Check the time synchronization (NTP)."};
}

/// Only a note, because an operator may have ended the archive on purpose.
std::optional<condition> old_archive(status_rows rows) {
  const std::optional<archive_end> end = archive_end_of(rows);
  if (!end || end->now_ms < end->at_ms + archive_age_max_ms) return {};
  return condition{.code = name_of(code::archive_old),
                   .title = "The archive is old",
                   .text = end->text() + ".",
                   .advice = "Start the archiver, or look at its log."};
}

} // namespace

std::string archive_end::text() const {
  return std::format("the archive is {} old: it ends at {}", phrases::time_since(at_ms, now_ms), coro::utc_text(at_ms));
}

std::optional<archive_end> archive_end_of(status_rows rows) {
  const auto newest = std::ranges::max_element(rows, {}, &client::status_row::archived_ms);
  if (newest == rows.end() || newest->archived_ms == 0) return {};
  return archive_end{newest->archived_ms, newest->calendar_ms - static_cast<std::uint64_t>(newest->clock_skew_ms)};
}

std::vector<condition> cluster_notes(status_rows rows) {
  std::vector<condition> all;
  for (const auto find :
       {mixed_versions, nearly_full, scarce_memory, expiring_certificates, raised_timeouts, skewed_clocks, old_archive})
    if (std::optional<condition> c = find(rows)) all.push_back(std::move(*c));
  return all;
}

} // namespace quorumd::health
