#pragma once

#include "daemon/node/node.hpp"
#include "daemon/telemetry/service_manager.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace quorumd::daemon {

/// systemd waits so much longer after each sign that a start makes progress.
inline constexpr std::chrono::seconds start_extension{30};

/// Accompanies the recovery of a data directory: it upgrades old formats, gets damaged parts from other members, and
/// keeps the log and systemd informed. It must outlive the functions that it returns.
class recovery_aid {
 public:
  recovery_aid(const node::environment& s, telemetry::service_manager& m)
      : seams_(s)
      , manager_(m) {}

  [[nodiscard]] storage::result<void> upgrade_directory(const std::string& place);
  [[nodiscard]] node::recovery_progress progress();
  [[nodiscard]] node::recovery_repair repair_by_others();

 private:
  /// Extends systemd's time limit with each step. A start without progress still reaches the limit.
  void tell_progress(const char* what, std::uint64_t done, std::uint64_t total);

  const node::environment seams_;
  telemetry::service_manager& manager_;
};

} // namespace quorumd::daemon
