#include "daemon/node/state/memory_budget.hpp"

#include "consensus/types/capacity.hpp"
#include "daemon/kv/quota.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <format>

namespace quorumd::node {

void memory_budget::fit_to(const std::string& member, std::uint64_t limit_bytes) {
  const std::lock_guard lock(mutex_);
  smallest_member_ = member;
  least_limit_ = limit_bytes;
}

void memory_budget::set_short_peer(const std::string& member, coro::time_point now) {
  const std::lock_guard lock(mutex_);
  if (short_peer_.empty()) peer_exhausted_at_ = now + heap_pressure::exhausted_after;
  short_peer_ = member;
  has_short_peer_ = !member.empty();
  has_exhausted_peer_ = !member.empty() && now >= peer_exhausted_at_;
}

kv::packing_savings memory_budget::counted(const kv::packing_savings& s) const {
  if (is_packed_) return s;
  return {.live_bytes = std::min<std::int64_t>(s.live_bytes + std::max<std::int64_t>(s.history_bytes, 0), 0),
          .history_bytes = std::min<std::int64_t>(s.history_bytes, 0)};
}

std::uint64_t memory_budget::plain_history_bytes(const kv::store& s, std::uint64_t bytes) const {
  const std::int64_t saved = counted(s.savings()).history_bytes;
  if (saved == 0 || bytes == UINT64_MAX) return bytes;
  const auto plain = static_cast<double>(s.history_bytes());
  const double scaled = static_cast<double>(bytes) * plain / std::max(plain - static_cast<double>(saved), 1.0);
  return static_cast<std::uint64_t>(std::min(scaled, 0x1p63));
}

/// A replay may take half of the heap beyond the capacity. Half of that margin is divided among the groups evenly, and
/// half by their sizes. So some group exceeds its share if the sum does, and no large snapshot is taken for little
/// gain.
bool memory_budget::must_forget_peak(std::uint64_t group_bytes, std::uint64_t shrunk_bytes) const {
  const std::uint64_t limit = least_limit_;
  if (limit == 0) return false;
  const std::uint64_t margin = (heap_bytes_max_of(limit) - capacity_of(limit)) / 2;
  if (shrunk_ <= free_bytes() + margin) return false;
  const double part = static_cast<double>(group_bytes) / static_cast<double>(stored_bytes() + free_bytes() + 1);
  return static_cast<double>(shrunk_bytes) > static_cast<double>(margin) / 2 * (1.0 / wire::groups_max + part);
}

std::uint64_t memory_budget::capacity_beyond(std::uint64_t bytes) const {
  const std::uint64_t limit = least_limit_;
  if (limit == 0) return UINT64_MAX;
  const std::uint64_t capacity = capacity_of(limit);
  return capacity - std::min(capacity, bytes);
}

std::uint64_t memory_budget::free_bytes() const {
  return capacity_beyond(stored_bytes());
}

std::uint64_t memory_budget::free_bytes_without_history() const {
  return capacity_beyond(live_);
}

std::uint64_t memory_budget::room_bytes() const {
  return has_exhausted_peer_ ? 0 : std::min(free_bytes(), heap_.room_bytes());
}

bool memory_budget::is_full() const {
  return free_bytes_without_history() == 0 || heap_.is_exhausted() || has_exhausted_peer_;
}

/// Groups have different leaders, which do not know each other's writes in flight. So each gets a share of the room.
bool memory_budget::must_wait(std::uint64_t growth_bytes) const {
  return (growth_bytes * wire::groups_max >= room_bytes() || has_short_peer_) && !is_full();
}

std::uint64_t memory_budget::history_bytes_max() const {
  return history_bytes_within(std::min(room_bytes(), heap_.history_room_bytes()));
}

std::uint64_t memory_budget::history_bytes_max(const kv::store& s) const {
  return history_bytes_within(plain_history_bytes(s, std::min(room_bytes(), heap_.history_room_bytes())));
}

/// Each keyspace may keep a little history in any case. Together they keep at most half of what the keys leave, unless
/// the keys leave nothing.
std::uint64_t memory_budget::history_bytes_within(std::uint64_t room) const {
  if (oversized_groups_ != 0) return 0; // even the least history can repeat a key 10,000 times
  const std::uint64_t left = free_bytes_without_history();
  const std::uint64_t share = left == 0 ? UINT64_MAX : left / 2 / std::max<std::uint64_t>(stores_, 1);
  const std::uint64_t volume = volume_capacity_;
  const std::uint64_t on_volume = volume == UINT64_MAX ? volume : volume - std::min(volume, plain_bytes());
  return std::max(std::min(room, on_volume), std::min(share, kv::history_bytes_least));
}

/// Spared versions may take the free capacity, and a third of the memory beyond the capacity.
std::uint64_t memory_budget::spared_bytes_max() const {
  const std::uint64_t limit = heap_.limit();
  if (limit == 0) return UINT64_MAX;
  const std::uint64_t capacity = capacity_of(limit);
  return capacity - std::min(capacity, stored_bytes()) + (limit - capacity) / 3;
}

std::string memory_budget::objection() const {
  if (!is_full()) return {};
  const std::lock_guard lock(mutex_);
  if (free_bytes_without_history() != 0)
    return std::format("{} has nearly reached its memory limit, although the data fits. Reduce its load, or raise that "
                       "limit",
                       has_exhausted_peer_ ? short_peer_ : own_name_);
  const std::uint64_t limit = least_limit_;
  return std::format("the cluster's data has reached the {} MiB that {} can hold within its memory limit of {} MiB; "
                     "delete keys, or raise that limit. Users, roles and keyspaces count too. Under HotStuff, deleted "
                     "keys stay up to the charter's history_bytes_max",
                     capacity_of(limit) >> 20, smallest_member_, limit >> 20);
}

} // namespace quorumd::node
