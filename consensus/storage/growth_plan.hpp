#pragma once

#include "consensus/types/ids.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace quorumd::storage {

/// The log that the groups want to write between their snapshots, beside the volume's free space.
class growth_plan {
 public:
  void set(group_id group, std::uint64_t bytes) { total_ += bytes - std::exchange(by_group_[group], bytes); }
  void measured(std::uint64_t free_bytes) { free_bytes_ = free_bytes; }

  [[nodiscard]] bool empty() const { return total_ == 0; }
  /// The margin is for the next snapshots, and for the log that grows meanwhile.
  [[nodiscard]] bool fits() const { return free_bytes_ >= total_ + total_ / 2; }
  [[nodiscard]] std::uint64_t granted_bytes() const { return fits() ? total_ : 0; }

 private:
  std::map<group_id, std::uint64_t> by_group_;
  std::uint64_t total_ = 0;
  std::uint64_t free_bytes_ = UINT64_MAX; ///< until the first measurement
};

} // namespace quorumd::storage
