#include "daemon/node/state/memory_budget.hpp"

#include "consensus/types/capacity.hpp"
#include "daemon/kv/quota.hpp"

#include <algorithm>

namespace quorumd::node {

void memory_budget::fit_to(const std::string& member, std::uint64_t limit_bytes) {
  const std::lock_guard lock(mutex_);
  smallest_member_ = member;
  least_limit_ = limit_bytes;
}

std::uint64_t memory_budget::free_bytes() const {
  const std::uint64_t limit = least_limit_;
  if (limit == 0) return UINT64_MAX;
  const std::uint64_t capacity = capacity_of(limit);
  return capacity - std::min(capacity, stored_bytes());
}

bool memory_budget::may_fill_up(std::uint64_t growth_bytes) const {
  const std::uint64_t left = free_bytes();
  return left != 0 && growth_bytes >= left;
}

std::uint64_t memory_budget::history_bytes_max() const {
  return std::max(free_bytes(), kv::history_bytes_least);
}

/// Spared versions may take the free capacity, and so many twelfths of the memory beyond the capacity.
std::uint64_t memory_budget::spared_bytes_max(std::uint64_t twelfths) const {
  const std::uint64_t limit = own_limit_;
  if (limit == 0) return UINT64_MAX;
  const std::uint64_t capacity = capacity_of(limit);
  return capacity - std::min(capacity, stored_bytes()) + (limit - capacity) / 12 * twelfths;
}

bool memory_budget::hurries_snapshots() const {
  return spared_ > spared_bytes_max(3) / 8;
}

bool memory_budget::awaits_snapshots() const {
  return spared_ != 0 && spared_ > spared_bytes_max(3);
}

bool memory_budget::is_overdrawn() const {
  return spared_ != 0 && spared_ > spared_bytes_max(4);
}

std::string memory_budget::objection(std::string_view own_name) const {
  if (!is_full()) return {};
  if (free_bytes() != 0)
    return std::string(own_name) + " writes a snapshot more slowly than the keys change, and their old values fill its "
                                   "memory; try again soon. If this repeats, give it more memory or a faster disk";
  const std::lock_guard lock(mutex_);
  const std::uint64_t limit = least_limit_;
  return "the cluster's data has reached the " + std::to_string(capacity_of(limit) >> 20) + " MiB that " +
         smallest_member_ + " can hold within its memory limit of " + std::to_string(limit >> 20) +
         " MiB; delete keys, or raise that limit";
}

} // namespace quorumd::node
