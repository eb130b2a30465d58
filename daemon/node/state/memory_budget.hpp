#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>

#include "daemon/kv/spared_versions.hpp"

namespace quorumd::node {

/// Why a snapshot was abandoned; see memory_budget::is_overdrawn().
inline constexpr const char* snapshot_lacks_memory =
    "keys change faster than the disk writes the snapshot, and their old values exceed the memory limit. If this "
    "repeats, raise that limit or use a faster disk";

/// The memory for the stores of all groups and keyspaces. Every member holds the same stores, so the voter with the
/// least memory sets the capacity. It decides only which commands are proposed, never how they are applied. One for a
/// node, from any thread.
class memory_budget {
 public:
  /// This process's limit; 0: none.
  void set_own_limit(std::uint64_t bytes) { own_limit_ = bytes; }
  [[nodiscard]] std::uint64_t own_limit() const { return own_limit_; }
  /// Sets the capacity by the limit of that member; 0: no member has one.
  void fit_to(const std::string& member, std::uint64_t limit_bytes);

  /// The stores of one group have changed their size.
  void resized(std::uint64_t from_bytes, std::uint64_t to_bytes) { stored_ += to_bytes - from_bytes; }
  [[nodiscard]] std::uint64_t stored_bytes() const { return stored_; }

  /// A group begins or ceases to load the keys of a snapshot. They count as stored from the beginning.
  void count_loading(bool begins) { loading_groups_ += begins ? 1 : -1; }
  [[nodiscard]] bool is_loading() const { return loading_groups_ != 0; }
  /// UINT64_MAX without a limit.
  [[nodiscard]] std::uint64_t free_bytes() const;
  [[nodiscard]] bool is_full() const { return free_bytes() == 0; }
  /// Whether there is room now, but none after the stores grew by that much.
  [[nodiscard]] bool may_fill_up(std::uint64_t growth_bytes) const;
  /// A keyspace may keep as much history as is still free. So histories share what the keys leave, and yield to keys.
  [[nodiscard]] std::uint64_t history_bytes_max() const;
  /// Why puts are refused; empty if they are not.
  [[nodiscard]] std::string objection() const;

  /// Counts the old versions that snapshots in progress hold beside the stores.
  [[nodiscard]] kv::spared_meter& spared() { return spared_; }
  /// Whether those versions have grown so far that snapshots should be written without pauses.
  [[nodiscard]] bool hurries_snapshots() const { return spared_ > spared_bytes_max() / 8; }
  /// Whether they would soon exhaust this process's memory. The snapshots that hold most of them should end.
  [[nodiscard]] bool is_overdrawn() const { return spared_ > spared_bytes_max(); }

 private:
  [[nodiscard]] std::uint64_t spared_bytes_max() const;

  std::atomic<std::uint64_t> own_limit_ = 0;
  std::atomic<std::uint64_t> least_limit_ = 0;
  std::atomic<std::uint64_t> stored_ = 0;
  std::atomic<int> loading_groups_ = 0;
  kv::spared_meter spared_ = 0;
  mutable std::mutex mutex_;
  std::string smallest_member_; ///< under the mutex
};

} // namespace quorumd::node
