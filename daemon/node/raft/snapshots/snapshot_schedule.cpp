#include "daemon/node/raft/snapshots/snapshot_schedule.hpp"

#include <algorithm>
#include <array>

namespace quorumd::node {

namespace {

/// A longer log would save few writes, and delay the next start.
constexpr std::uint64_t log_a_state = 2;

} // namespace

void snapshot_schedule::restart_at(log_index index) {
  last_ = index;
  largest_bytes_ = std::max(largest_bytes_, context_.machine.queues().stored_bytes());
}

void snapshot_schedule::maintain() {
  has_space_ = context_.outside.wal.plan_growth(context_.group(), log_a_state * large_bytes());
}

bool snapshot_schedule::is_due_by_entries() const {
  const std::uint64_t entries = context_.machine.queues().reached() - last_;
  return entries >= policy_.every_entries - earlier(policy_.every_entries) && has_logged(bytes_for_state());
}

bool snapshot_schedule::is_overdue() const {
  return context_.outside.wal.logged_since(context_.group(), last_) > bytes_of(3);
}

std::uint64_t snapshot_schedule::bytes_of(std::uint64_t intervals) const {
  return interval_bytes() + (intervals - 1) * std::max(policy_.every_bytes, large_bytes() / 3);
}

std::uint64_t snapshot_schedule::large_bytes() const {
  const std::uint64_t state = context_.machine.queues().stored_bytes();
  return state > policy_.large_state_bytes ? state : 0;
}

/// A growing state keeps the short interval. Otherwise a start would find most keys in the log, which loads more
/// slowly.
std::uint64_t snapshot_schedule::bytes_for_state() const {
  const std::uint64_t state = large_bytes();
  const bool has_grown = state > largest_bytes_ + largest_bytes_ / 2;
  return has_space_ && !has_grown ? log_a_state * state : state / 3;
}

std::uint64_t snapshot_schedule::interval_bytes() const {
  return std::max(policy_.every_bytes, bytes_for_state());
}

bool snapshot_schedule::has_logged(std::uint64_t bytes) const {
  return context_.outside.wal.logged_since(context_.group(), last_) >= bytes - earlier(bytes);
}

std::uint64_t snapshot_schedule::earlier(std::uint64_t whole) const {
  if (policy_.stagger == 0) return 0;
  constexpr std::uint64_t steps = 64; // in a quarter
  const std::uint64_t drawn = kv::hash_of(std::array{policy_.stagger, last_.value()}) % steps;
  return whole * drawn / (4 * steps);
}

} // namespace quorumd::node
