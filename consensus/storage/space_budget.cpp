#include "consensus/storage/space_budget.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::storage {

bool space_budget::claim(group_id group, const space_claim& c) {
  QUORUMD_INVARIANT(c.written_bytes <= c.snapshot_bytes && (c.is_writing || c.written_bytes == 0),
                    "only a snapshot in progress has written a part of its claim");
  const auto [at, is_first] = groups_.try_emplace(group);
  group_claim& own = at->second;
  const bool has_changed = is_first || own.wants.is_writing != c.is_writing || own.wants.relief != c.relief;
  if (c.is_writing && !own.wants.is_writing)
    own.paced_bytes =
        std::clamp<std::int64_t>(headroom_bytes() / 4 * 3, 0, static_cast<std::int64_t>(c.snapshot_bytes));
  own.wants = c;

  all_ = {};
  writers_bytes_ = 0;
  withheld_ = 0;
  for (const auto& [id, g] : groups_) {
    const space_claim& its = g.wants;
    all_.snapshot_bytes += its.snapshot_bytes;
    all_.written_bytes += its.written_bytes;
    all_.interval_bytes += its.interval_bytes;
    all_.is_writing |= its.is_writing;
    all_.is_follower |= its.is_follower;
    all_.relief = std::max(all_.relief, its.relief);
    if (!its.is_writing || its.snapshot_bytes == 0) continue;
    writers_bytes_ += its.snapshot_bytes;
    const double rest = 1 - static_cast<double>(its.written_bytes) / static_cast<double>(its.snapshot_bytes);
    withheld_ = std::max(withheld_, static_cast<std::int64_t>(static_cast<double>(g.paced_bytes) * rest));
  }
  return has_changed;
}

void space_budget::measured(std::uint64_t available_bytes) {
  available_ = static_cast<std::int64_t>(std::min<std::uint64_t>(available_bytes, log_budget::unlimited));
}

void space_budget::log_took(std::uint64_t bytes) {
  if (available_) *available_ -= static_cast<std::int64_t>(bytes);
}

void space_budget::log_freed(std::uint64_t bytes) {
  if (available_) *available_ += static_cast<std::int64_t>(bytes);
}

/// The available bytes that the log may take. The state may still grow by the entries of the log's last segment, and by
/// history that awaits its compaction.
std::int64_t space_budget::surplus() const {
  if (!is_known()) return log_budget::unlimited;
  const auto claimed = static_cast<std::int64_t>(all_.snapshot_bytes);
  const std::int64_t growth = std::min(claimed, segment_bytes_) + std::min(claimed / 16, segment_bytes_);
  return *available_ - std::max(reserve_bytes_, claimed + growth + segment_bytes_);
}

bool space_budget::snapshots_fit_beside(std::uint64_t kept_bytes) const {
  return !is_known() || *available_ >= static_cast<std::int64_t>(kept_bytes + all_.snapshot_bytes);
}

bool space_budget::writers_fit_beside(std::uint64_t kept_bytes) const {
  return !is_known() || *available_ >= static_cast<std::int64_t>(kept_bytes + writers_bytes_);
}

} // namespace quorumd::storage
