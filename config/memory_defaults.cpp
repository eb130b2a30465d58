#include "config/memory_defaults.hpp"

#include <algorithm>
#include <string_view>

namespace quorumd::config {
namespace {

/// The example file of versions before 0.6.0 spells out every default, and the package installed it. Such a line is no
/// choice, and these buffers would outgrow a small container.
provenance without_copied_defaults(const settings& s, provenance from) {
  const settings usual;
  const auto forget = [&](std::string_view key, auto section, auto size) {
    const auto given = from.given.find(key);
    const bool is_in_file = given != from.given.end() && given->second.line != 0;
    if (is_in_file && s.*section.*size == usual.*section.*size) from.given.erase(given);
  };
  forget("history.pinned_bytes_max", &settings::history, &history_settings::pinned_bytes_max);
  forget("raft.cache_bytes_max", &settings::raft, &raft_settings::cache_bytes_max);
  forget("raft.uncommitted_bytes_max", &settings::raft, &raft_settings::uncommitted_bytes_max);
  forget("limits.peer_queue_bytes_max", &settings::limits, &limits_settings::peer_queue_bytes_max);
  forget("limits.client_queue_bytes_max", &settings::limits, &limits_settings::client_queue_bytes_max);
  forget("limits.client_queues_bytes_max", &settings::limits, &limits_settings::client_queues_bytes_max);
  forget("limits.watches_bytes_max", &settings::limits, &limits_settings::watches_bytes_max);
  forget("limits.inflight_requests_max", &settings::limits, &limits_settings::inflight_requests_max);
  return from;
}

} // namespace

void fit_to_memory(settings& s, const provenance& from) {
  const std::uint64_t memory = s.runtime.memory_limit();
  if (memory == 0) return;
  const provenance chosen = without_copied_defaults(s, from);
  const auto share = [&](std::uint64_t parts) { return std::max(memory / parts / mib * mib, mib); };
  const auto lower = [&](std::string_view key, std::uint64_t& value, std::uint64_t to, std::uint64_t least = 0) {
    const std::uint64_t fitted = std::max(to, least);
    if (chosen.given.contains(key) || fitted >= value) return false;
    value = fitted;
    return true;
  };
  if (!s.cluster.by_charter()) {
    s.runtime.derived_history = lower("history.bytes_max", s.history.bytes_max, share(16));
    // A member that installs a snapshot holds two stores.
    s.runtime.derived_quota = lower("storage.quota_bytes", s.storage.quota_bytes, share(4), 2 * s.history.bytes_max);
  }
  limits_settings& l = s.limits;
  const std::uint64_t request = l.request_bytes_max;
  lower("history.pinned_bytes_max", s.history.pinned_bytes_max, share(8));
  lower("raft.cache_bytes_max", s.raft.cache_bytes_max, share(32));
  lower("raft.uncommitted_bytes_max", s.raft.uncommitted_bytes_max, share(16), 2 * request);
  const std::uint64_t in_flight = from.given.contains("raft.inflight_bytes_max") ? s.raft.inflight_bytes_max : 0;
  lower("limits.peer_queue_bytes_max", l.peer_queue_bytes_max, share(16), 2 * std::max(request, in_flight));
  lower("limits.client_queue_bytes_max", l.client_queue_bytes_max, share(16), 5 * request);
  lower("limits.client_queues_bytes_max", l.client_queues_bytes_max, share(8),
        std::max(2 * l.client_queue_bytes_max, 4 * mib));
  lower("limits.watches_bytes_max", l.watches_bytes_max, share(16));
  lower("limits.inflight_requests_max", l.inflight_requests_max, memory / (8 * kib), 2 * l.inflight_per_client_max);
}

} // namespace quorumd::config
