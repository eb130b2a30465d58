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

/// Spared versions may take the free capacity, and a third of the memory beyond the capacity.
std::uint64_t memory_budget::spared_bytes_max() const {
  const std::uint64_t limit = own_limit_;
  if (limit == 0) return UINT64_MAX;
  const std::uint64_t capacity = capacity_of(limit);
  return capacity - std::min(capacity, stored_bytes()) + (limit - capacity) / 3;
}

std::string memory_budget::objection() const {
  if (!is_full()) return {};
  const std::lock_guard lock(mutex_);
  const std::uint64_t limit = least_limit_;
  return "the cluster's data has reached the " + std::to_string(capacity_of(limit) >> 20) + " MiB that " +
         smallest_member_ + " can hold within its memory limit of " + std::to_string(limit >> 20) +
         " MiB; delete keys, or raise that limit. Under HotStuff, deleted keys stay up to the charter's "
         "history_bytes_max";
}

} // namespace quorumd::node
