#include "daemon/cli/framework/status_notes.hpp"

#include "config/values.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/hotstuff_status.hpp"
#include "daemon/kv/quota.hpp"

#include <algorithm>

namespace quorumd::cli {

bool in_keyspace(std::span<const client::status_row> rows) {
  return std::ranges::any_of(rows, &client::status_row::of_keyspace);
}

const char* quota_command(const client::status_row& r) {
  return r.of_keyspace ? "quorumd keyspace update NAME --quota SIZE" : "quorumd settings storage.quota_bytes=SIZE";
}

std::uint64_t quota_of(const client::status_row& r) {
  return r.settings ? r.settings->quota_bytes : 0;
}

bool is_nearly_full(const client::status_row& r) {
  const std::uint64_t quota = quota_of(r);
  return r.error.empty() && quota != 0 && r.store_bytes >= kv::nearly_used_from(quota);
}

bool has_reached_quota(const client::status_row& r) {
  const kv::quota_use use{
      .quota_bytes = quota_of(r), .stored_bytes = r.store_bytes, .history_bytes = r.history_bytes, .keys = r.keys};
  return use.is_full();
}

std::optional<std::string> no_space(const client::status_row& r) {
  if (!r.error.empty()) return std::nullopt;
  if (!r.memory_alarm.empty()) return escaped_text(r.memory_alarm) + ": until then, puts are refused";
  if (has_reached_quota(r))
    return "the store has " + std::to_string(r.store_bytes) + " bytes, and " +
           (r.of_keyspace ? "the keyspace's quota" : "storage.quota_bytes") + " is " +
           config::format_size(r.settings->quota_bytes) +
           ". Delete keys or raise the quota: until then, puts are refused";
  if (r.accepting) return std::nullopt;
  return std::string("the disk has less free space than storage.reserve_bytes. ") +
         (r.role == raft::role::leader ? "Puts are refused until there is more"
                                       : "The member would refuse puts as the leader");
}

std::string nearly_full(std::span<const client::status_row> rows) {
  std::string members;
  std::uint64_t quota = 0;
  for (const client::status_row& r : rows) {
    if (!is_nearly_full(r)) continue;
    quota = quota_of(r);
    members += (members.empty() ? "" : ", ") + escaped_text(r.name);
    members += " uses " + std::to_string(r.store_bytes * 100 / quota) + " % of it";
  }
  if (members.empty()) return {};
  if (in_keyspace(rows))
    return "the keyspace's quota of " + config::format_size(quota) + " is nearly used: " + members +
           ". Above it, puts are refused. Delete keys, or have it raised with '" + quota_command(rows.front()) + "'";
  return "storage.quota_bytes=" + config::format_size(quota) + " is nearly used: " + members +
         ". Above it, puts are refused. Delete keys, or raise it with " +
         (hotstuff_in(rows) != nullptr ? "a new charter" : "'quorumd settings storage.quota_bytes=…'");
}

std::string scarce_memory(std::span<const client::status_row> rows) {
  std::string out;
  for (const client::status_row& r : rows) {
    if (r.memory_bytes == 0 || r.witness || !r.memory_alarm.empty()) continue;
    const std::uint64_t capacity = kv::capacity_of(r.memory_bytes);
    const bool fits_twice = r.stores_bytes <= r.memory_bytes / 5 * 2;
    if (fits_twice && r.stores_bytes < kv::nearly_used_from(capacity)) continue;
    out += escaped_text(r.name) + " holds " + std::to_string(r.stores_bytes >> 20) + " MiB of the " +
           std::to_string(capacity >> 20) + " MiB that its memory limit of " + std::to_string(r.memory_bytes >> 20) +
           " MiB allows" + (fits_twice ? ". " : ", and may lack the memory to install a snapshot. ");
  }
  return out.empty() ? out : out + "Delete keys, or raise the limit";
}

std::string mixed_versions(std::span<const client::status_row> rows) {
  std::uint16_t least = UINT16_MAX;
  std::uint16_t most = 0;
  for (const client::status_row& r : rows) {
    if (!r.error.empty()) continue;
    least = std::min(least, r.speaks);
    most = std::max(most, r.speaks);
  }
  if (least >= most) return {};
  std::string names;
  for (const client::status_row& r : rows) {
    if (!r.error.empty() || r.speaks != least) continue;
    names += (names.empty() ? "" : ", ") + escaped_text(r.name);
  }
  return names + (names.find(", ") == std::string::npos ? " runs" : " run") +
         " an older version. Upgrade to use newer features";
}

std::string expiring_certificates(std::span<const client::status_row> rows) {
  constexpr std::int32_t warn_days = 30;
  std::string members;
  for (const client::status_row& r : rows) {
    if (r.certificate_days < 0 || r.certificate_days >= warn_days) continue;
    members += (members.empty() ? "" : ", ") + escaped_text(r.name);
    members += " has " + counted(static_cast<std::uint64_t>(r.certificate_days), "day") + " left";
  }
  if (members.empty()) return {};
  return "certificates expire: " + members +
         ". Run 'quorumd cert renew NAME' where ca.key is, and copy the file to the member. If the member's log names "
         "a CA, renew that CA";
}

std::string patience_text(const client::timing_report& t) {
  return "election timeout " + client::timeout_text(t.patience) + ": " + client::reason_text(t);
}

std::string changed_patience(std::span<const client::status_row> rows) {
  std::string out;
  for (const client::status_row& r : rows) {
    if (!r.timing || r.timing->patience <= r.timing->configured) continue;
    if (r.timing->reason == client::patience_reason::calm || r.timing->reason == client::patience_reason::idle)
      continue;
    append_escaped(out, r.name);
    out += " has " + patience_text(*r.timing) + ". ";
  }
  return out.empty() ? out : out + "See 'quorumd timing'";
}

void append_patience(json_writer& w, const client::timing_report& t) {
  w.number("patience_ms", static_cast<double>(t.patience.count()) / 1000, 0)
      .text("patience_reason", client::name_of(t.reason));
}

} // namespace quorumd::cli
