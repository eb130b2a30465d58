#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quorumd::health {

/// The conditions that leave the cluster healthy for now: versions, space, certificates, timeouts, clocks, and the age
/// of the archive.
[[nodiscard]] std::vector<condition> cluster_notes(status_rows rows);

struct archive_end {
  std::uint64_t at_ms = 0;  ///< an archive has everything before this time
  std::uint64_t now_ms = 0; ///< the cluster's time

  /// `the archive is 5s old: it ends at …`
  [[nodiscard]] std::string text() const;
};
/// Empty if no archiver has reported a time to a member since its start.
[[nodiscard]] std::optional<archive_end> archive_end_of(status_rows rows);

} // namespace quorumd::health
