#pragma once

#include "consensus/storage/wal.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace quorumd::storage {

/// Divides a volume between the log and the groups' next snapshots. Only a snapshot frees the log, so a log that takes
/// the space of that snapshot stays for ever.
///
/// The *available* bytes are all that the log or the next snapshots could have: the free space, the reserve, prepared
/// and freed segments, and the parts of those snapshots that are written already. Preparing, recycling and removing a
/// segment do not change them, and neither does a snapshot's progress. So they stay right between two measurements.
///
/// The log must leave the snapshots, some growth of them, and one segment, or the reserve if that is larger. Puts wait
/// one segment earlier, so that deletes, votes and the writes in flight do not wait. Without a claim and a measurement
/// there is no limit.
class space_budget {
 public:
  explicit space_budget(const wal_options& o)
      : segment_bytes_(static_cast<std::int64_t>(o.segment_bytes))
      , reserve_bytes_(static_cast<std::int64_t>(o.reserve_bytes)) {}

  /// Replaces the group's claim. Returns whether a snapshot began or ended, or the relief changed.
  bool claim(group_id group, const space_claim& c);
  /// The sum of all claims, with the strongest relief. A flag is set if any group has set it.
  [[nodiscard]] const space_claim& claimed() const { return all_; }
  [[nodiscard]] bool has_claims() const { return !groups_.empty(); }

  void measured(std::uint64_t available_bytes);
  void log_took(std::uint64_t bytes);
  void log_freed(std::uint64_t bytes);
  /// The log has filled so much of its current segment.
  void log_reached(std::uint64_t bytes) { used_ = static_cast<std::int64_t>(bytes); }

  /// See log_budget.
  [[nodiscard]] std::int64_t headroom_bytes() const { return surplus() - segment_bytes_ - used_; }
  /// A snapshot in progress hands the headroom out as it proceeds. So puts slow down, and do not stop until its end.
  [[nodiscard]] bool delays_puts() const { return headroom_bytes() <= withheld_; }
  /// Whether the log may have another segment after its current one.
  [[nodiscard]] bool fits_segment() const { return surplus() >= segment_bytes_; }
  /// Whether the log gets space by waiting for a snapshot.
  [[nodiscard]] bool expects_relief() const {
    return all_.relief == log_relief::soon || (all_.relief == log_relief::if_snapshot_fits &&
                                               snapshots_fit_beside(static_cast<std::uint64_t>(segment_bytes_)));
  }
  /// Whether the segment does not even fit beside the reserve.
  [[nodiscard]] bool lacks_segment() const { return is_known() && *available_ < reserve_bytes_ + segment_bytes_; }
  /// Whether a new file would leave a follower fewer than two segments, beside the log's own `kept_bytes`. The log
  /// needs one to free older segments, and a start may take the other.
  [[nodiscard]] bool takes_last_segments(std::uint64_t kept_bytes) const {
    return is_known() && all_.is_follower &&
           *available_ < static_cast<std::int64_t>(kept_bytes + all_.written_bytes) + 3 * segment_bytes_;
  }
  /// Whether all next snapshots fit while the log's own files keep `kept_bytes` of the available bytes.
  [[nodiscard]] bool snapshots_fit_beside(std::uint64_t kept_bytes) const;
  /// Likewise, only those in progress.
  [[nodiscard]] bool writers_fit_beside(std::uint64_t kept_bytes) const;

 private:
  struct group_claim {
    space_claim wants;
    std::int64_t paced_bytes = 0; ///< the headroom that its snapshot in progress hands out
  };
  [[nodiscard]] bool is_known() const { return available_ && has_claims(); }
  [[nodiscard]] std::int64_t surplus() const;

  const std::int64_t segment_bytes_;
  const std::int64_t reserve_bytes_;
  std::map<group_id, group_claim> groups_;
  space_claim all_;
  std::uint64_t writers_bytes_ = 0; ///< the snapshots in progress, when they are complete
  std::int64_t withheld_ = 0;       ///< the headroom that they have yet to hand out
  std::optional<std::int64_t> available_;
  std::int64_t used_ = 0;
};

} // namespace quorumd::storage
