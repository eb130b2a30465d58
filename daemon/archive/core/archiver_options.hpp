#pragma once

#include "daemon/archive/packing/age_keys.hpp"

#include <chrono>
#include <optional>

namespace quorumd::archive {

struct archiver_options {
  std::chrono::milliseconds interval = std::chrono::seconds(5);
  std::optional<std::chrono::milliseconds> snapshot_every{};   ///< nothing: 6 hours, or 10 minutes for HotStuff
  std::optional<std::chrono::milliseconds> keep{};             ///< nothing: as the archive has recorded
  std::chrono::milliseconds timeout = std::chrono::seconds(5); ///< for each request to the cluster
  age_keys recipients{};
  bool shortens_retention = false; ///< `keep` may be shorter than the recorded retention
  bool drops_recipients = false;   ///< `recipients` may lack recorded keys
};

} // namespace quorumd::archive
