#include "daemon/node/raft/snapshots/snapshot_schedule.hpp"

#include <algorithm>
#include <array>

namespace quorumd::node {

namespace {

/// A longer log would save few writes, and delay the next start.
constexpr std::uint64_t log_a_state = 2;

} // namespace

void snapshot_schedule::restart_at(log_index index, std::uint64_t excess_bytes) {
  last_ = index;
  excess_bytes_ = excess_bytes;
  const std::uint64_t largest_before = largest_bytes_;
  largest_bytes_ = std::max(largest_bytes_, stores_.memory_bytes());
  const std::int64_t logged = static_cast<std::int64_t>(wal_.budget().logged_bytes) -
                              static_cast<std::int64_t>(wal_.logged_since(group_, index));
  covered_bytes_ = static_cast<std::uint64_t>(std::max<std::int64_t>(logged - logged_at_last_, 0));
  covered_bytes_ -= std::min(covered_bytes_, largest_bytes_ - largest_before); // a larger file keeps that space
  logged_at_last_ = logged;
}

/// All groups share the segments, so the entries of the others count too.
std::int64_t snapshot_schedule::wal_growth() const {
  return static_cast<std::int64_t>(wal_.budget().logged_bytes) - logged_at_last_;
}

/// Without any headroom, a few small writes must not cause one snapshot after another.
bool snapshot_schedule::is_short_of_space() const {
  const storage::log_budget b = wal_.budget();
  return wal_growth() >= std::max(b.headroom_bytes, static_cast<std::int64_t>(b.segment_bytes / 4));
}

/// A member that still replays its log first applies more of it.
bool snapshot_schedule::covers_half() const {
  return wal_.logged_since(group_, stores_.reached()) <= wal_.logged_since(group_, last_) / 2;
}

bool snapshot_schedule::would_free_segment() const {
  return stores_.reached() > last_ && wal_.logged_since(group_, last_) >= wal_.budget().segment_bytes && covers_half();
}

std::uint64_t snapshot_schedule::log_space_bytes() const {
  const std::int64_t headroom = wal_.budget().headroom_bytes;
  return covered_bytes_ + static_cast<std::uint64_t>(std::max<std::int64_t>(headroom, 0));
}

std::uint64_t snapshot_schedule::long_interval_bytes() const {
  return log_a_state * large_bytes();
}

bool snapshot_schedule::is_due_by_entries() const {
  const std::uint64_t entries = stores_.reached() - last_;
  return entries >= policy_.every_entries - earlier(policy_.every_entries) && has_logged(bytes_for_state());
}

bool snapshot_schedule::is_overdue() const {
  return wal_.logged_since(group_, last_) > bytes_of(3);
}

std::uint64_t snapshot_schedule::bytes_of(std::uint64_t intervals) const {
  return interval_bytes() + (intervals - 1) * std::max(policy_.every_bytes, large_bytes() / 3);
}

/// Packed values compress well, and a replay must pack them again. So a state of them counts for as little as half of
/// its memory. But a snapshot also decodes and checks each, which gives a lower bound.
std::uint64_t snapshot_schedule::weight_bytes() const {
  const std::uint64_t memory = stores_.memory_bytes();
  const std::uint64_t plain = stores_.stored_bytes();
  if (memory >= plain) return memory;
  const double share = (1 + static_cast<double>(memory) / static_cast<double>(plain)) / 2;
  return std::max(static_cast<std::uint64_t>(share * static_cast<double>(memory)) + excess_bytes_, plain / 16);
}

std::uint64_t snapshot_schedule::large_bytes() const {
  const std::uint64_t state = weight_bytes();
  return state > policy_.large_state_bytes ? state : 0;
}

/// A growing state keeps the short interval. Otherwise a start would find most keys in the log, which loads more
/// slowly.
std::uint64_t snapshot_schedule::bytes_for_state() const {
  const std::uint64_t state = large_bytes();
  const bool has_grown = stores_.memory_bytes() > largest_bytes_ + largest_bytes_ / 2;
  return has_grown ? state / 3 : log_a_state * state;
}

std::uint64_t snapshot_schedule::interval_bytes() const {
  return std::max(policy_.every_bytes, bytes_for_state());
}

bool snapshot_schedule::has_logged(std::uint64_t bytes) const {
  return wal_.logged_since(group_, last_) >= bytes - earlier(bytes);
}

std::uint64_t snapshot_schedule::earlier(std::uint64_t whole) const {
  if (policy_.stagger == 0) return 0;
  constexpr std::uint64_t steps = 64; // in a quarter
  const std::uint64_t drawn = kv::hash_of(std::array{policy_.stagger, last_.value()}) % steps;
  return whole * drawn / (4 * steps);
}

} // namespace quorumd::node
