#include "daemon/health/rows.hpp"

#include "config/phrases/phrases.hpp"
#include "config/phrases/units.hpp"
#include "config/values.hpp"
#include "daemon/kv/quota.hpp"
#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <format>

namespace quorumd::health {

const client::hotstuff_report* hotstuff_in(status_rows rows) {
  const auto found = std::ranges::find_if(rows, [](const client::status_row& r) { return r.hotstuff.has_value(); });
  return found == rows.end() ? nullptr : &*found->hotstuff;
}

bool in_keyspace(status_rows rows) {
  return std::ranges::any_of(rows, &client::status_row::of_keyspace);
}

const char* quota_command(const client::status_row& r) {
  return r.of_keyspace ? "quorumd keyspace update NAME --quota SIZE" : "quorumd settings storage.quota_bytes=SIZE";
}

std::uint64_t quota_of(const client::status_row& r) {
  return r.settings ? r.settings->quota_bytes : 0;
}

bool is_nearly_full(const client::status_row& r, status_rows rows) {
  const std::uint64_t quota = quota_of(r);
  const client::hotstuff_report* const h = hotstuff_in(rows);
  // Such a store gives up its history before it refuses a put.
  const bool yields = r.history_yields || (h != nullptr && h->counts_usage);
  const std::uint64_t reclaimable = yields ? std::min(r.history_bytes, r.store_bytes) : 0;
  return r.error.empty() && quota != 0 && r.store_bytes - reclaimable >= kv::nearly_used_from(quota);
}

bool has_reached_quota(const client::status_row& r) {
  const kv::quota_use use{
      .quota_bytes = quota_of(r), .stored_bytes = r.store_bytes, .history_bytes = r.history_bytes, .keys = r.keys};
  return (r.history_yields ? use.without_history() : use).is_full();
}

std::optional<std::string> no_space(const client::status_row& r) {
  if (!r.error.empty()) return std::nullopt;
  if (!r.memory_alarm.empty())
    return std::format("{}: until then, puts are refused", phrases::escaped_text(r.memory_alarm));
  if (has_reached_quota(r))
    return std::format(
        "the store has {} bytes, and {} is {}. Delete keys or raise the quota: until then, puts are refused",
        r.store_bytes, r.of_keyspace ? "the keyspace's quota" : "storage.quota_bytes",
        config::format_size(r.settings->quota_bytes));
  if (r.accepting) return std::nullopt;
  return std::format("the disk lacks the space for the next snapshot and storage.reserve_bytes. {}",
                     r.role == raft::role::leader ? "Puts are refused until there is more"
                                                  : "The member would refuse puts as the leader");
}

bool serves_all_groups(const client::status_row& r, status_rows rows) {
  return r.further.size() + 1 == client::groups_in(rows) &&
         std::ranges::all_of(r.further, [](const client::group_report& g) { return g.ready && g.corrupt.empty(); });
}

std::string corruption_of(const client::status_row& r) {
  if (!r.corrupt.empty()) return r.corrupt;
  for (std::size_t i = 0; i != r.further.size(); ++i)
    if (!r.further[i].corrupt.empty()) return std::format("in group {}, {}", i + 2, r.further[i].corrupt);
  return {};
}

std::string patience_text(const client::timing_report& t) {
  return std::format("election timeout {}: {}", phrases::duration_text(t.patience, phrases::time_style::timeout),
                     reason_text(t));
}

std::string reason_text(const client::timing_report& r) {
  switch (r.reason) {
    using enum client::patience_reason;
  case configured:
    return r.mode == client::timing_mode::measured ? "a new leader starts from raft.election_timeout"
                                                   : "raft.election_timeout sets it";
  case late:
    return std::format(
        "the leader was heard {} late",
        phrases::duration_text(std::max(r.line.largest, r.line.percentile), phrases::time_style::timeout));
  case calm:
    return "the network is stable";
  case false_election:
    return "a leader was replaced although it was well";
  case idle:
    return "the leader is idle and speaks less often";
  case followers:
    return "a follower needs that much";
  }
  return {};
}

} // namespace quorumd::health
