#pragma once

#include "daemon/node/node.hpp"
#include "daemon/telemetry/service_manager.hpp"

#include <chrono>
#include <cstdint>
#include <span>
#include <string>

namespace quorumd::daemon {

/// systemd waits so much longer after each sign that a start makes progress.
inline constexpr std::chrono::seconds start_extension{30};

/// Accompanies the recovery of a data directory: it upgrades old formats, gets damaged parts from other members, and
/// keeps the log and systemd informed. It must outlive the functions that it returns.
class recovery_aid final : public node::peer_repair {
 public:
  recovery_aid(const node::environment& s, telemetry::service_manager& m)
      : seams_(s)
      , manager_(m) {}

  [[nodiscard]] storage::result<void> upgrade_directory(const std::string& place);
  [[nodiscard]] node::recovery_progress progress();
  storage::result<void> repair_snapshot(const node::snapshot_place& place, log_index at_least,
                                        const wire::transport_options& others, const std::string& why) override;
  storage::result<void> repair_entries(std::span<const storage::lost_entry> lost, const wire::transport_options& others,
                                       const std::string& why) override;

 private:
  /// Extends systemd's time limit with each step. A start without progress still reaches the limit.
  void tell_progress(const char* what, std::uint64_t done, std::uint64_t total);

  const node::environment seams_;
  telemetry::service_manager& manager_;
};

} // namespace quorumd::daemon
