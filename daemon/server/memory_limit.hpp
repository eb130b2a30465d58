#pragma once

#include "config/config.hpp"
#include "config/host_limits.hpp"

#include <chrono>
#include <cstdint>

namespace quorumd::daemon {

/// Follows the memory limit of the process, because a container may be resized while it runs. Logs each new limit.
/// Belongs to the main thread.
class memory_limit {
 public:
  static constexpr std::chrono::milliseconds look_every{5000};

  explicit memory_limit(const config::runtime_settings& s);
  /// The limit now; 0: none. Blocks.
  [[nodiscard]] std::uint64_t look();

 private:
  void take(std::uint64_t bytes);

  const bool is_configured_;
  const config::control_groups groups_;
  std::uint64_t bytes_ = 0;
};

} // namespace quorumd::daemon
