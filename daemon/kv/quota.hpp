#pragma once

#include "daemon/kv/command.hpp"

#include <algorithm>
#include <cstdint>

namespace quorumd::kv {

/// The size of a store, beside its quota. Every member can judge it by its own state, so the leader's refusal of puts
/// and the alarms of all members agree.
struct quota_use {
  std::uint64_t quota_bytes = 0; ///< 0: no limit
  std::uint64_t stored_bytes = 0;
  std::uint64_t history_bytes = 0; ///< a part of stored_bytes
  std::uint64_t keys = 0;

  /// Whether the store, after it grew by that much, has no room for another key of its average size. It is never full
  /// before the quota is nearly used.
  [[nodiscard]] constexpr bool is_full(std::uint64_t growth_bytes = 0) const {
    if (quota_bytes == 0) return false;
    const std::uint64_t average = keys == 0 ? 0 : (stored_bytes - std::min(history_bytes, stored_bytes)) / keys;
    return stored_bytes + growth_bytes >= quota_bytes - std::min(average, quota_bytes - nearly_used_from(quota_bytes));
  }
};

} // namespace quorumd::kv
