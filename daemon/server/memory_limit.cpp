#include "daemon/server/memory_limit.hpp"

#include "consensus/types/capacity.hpp"
#include "daemon/kv/quota.hpp"
#include "daemon/telemetry/logging.hpp"

#include <utility>

namespace quorumd::daemon {

memory_limit::memory_limit(const config::runtime_settings& s)
    : is_configured_(s.memory_bytes != 0) {
  take(s.memory_limit());
}

std::uint64_t memory_limit::look() {
  if (!is_configured_) take(groups_.memory_bytes());
  return bytes_;
}

void memory_limit::take(std::uint64_t bytes) {
  if (std::exchange(bytes_, bytes) == bytes) return;
  if (bytes == 0) return telemetry::info("memory_unlimited", "this member has no memory limit any more");
  telemetry::info(
      "memory_limit", "the memory limit of {limit_mib} MiB ({source}) allows {capacity_mib} MiB of keys and history",
      bytes / config::mib, is_configured_ ? "runtime.memory_bytes" : "cgroup", capacity_of(bytes) / config::mib);
}

} // namespace quorumd::daemon
