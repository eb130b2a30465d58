#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

#include "coro/clock.hpp"
#include "daemon/kv/spared_versions.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/state/heap_pressure.hpp"

namespace quorumd::node {

/// The memory for the stores of all groups and keyspaces. Every member holds the same stores, so the voter with the
/// least memory sets the capacity. It decides only which commands are proposed, never how they are applied. One for a
/// node, from any thread. Stores also get no more than the heaps of the voters have room for.
class memory_budget {
 public:
  /// `is_packed`: the member writes packed snapshots (storage::snapshot_info), as under Raft. Only those bring a store
  /// back in the memory that it had, so the savings of packing count only then.
  explicit memory_budget(std::string own_name = {}, heap_gauge* heap = nullptr, bool is_packed = false)
      : own_name_(std::move(own_name))
      , heap_(heap)
      , is_packed_(is_packed) {}

  [[nodiscard]] heap_pressure& heap() { return heap_; }
  [[nodiscard]] const heap_pressure& heap() const { return heap_; }
  /// The part of a store's savings that this budget counts.
  [[nodiscard]] kv::packing_savings counted(const kv::packing_savings& s) const;
  /// So much of the store's history, as its quota counts, takes that much of this budget.
  [[nodiscard]] std::uint64_t plain_history_bytes(const kv::store& s, std::uint64_t bytes) const;
  /// Measures the heap, beside the capacity that the stores may still take. Call it in each turn of a group.
  void measure(coro::time_point now) {
    heap_.expect_growth(free_bytes());
    heap_.measure(now);
  }

  /// History also yields so that the stores stay below this full size, whose snapshots fit on this member's volume.
  void set_volume_capacity(std::uint64_t bytes) { volume_capacity_ = bytes; }
  [[nodiscard]] std::uint64_t volume_capacity() const { return volume_capacity_; }
  /// A group begins or ceases to have a snapshot that is too large for the volume because it repeats long keys for many
  /// versions. All history then yields.
  void count_oversized(bool begins) { oversized_groups_ += begins ? 1 : -1; }
  /// Sets the capacity by the limit of that member; 0: no member has one.
  void fit_to(const std::string& member, std::uint64_t limit_bytes);

  /// Another voter with data is short of memory; empty: none is. Call it a few times a second.
  void set_short_peer(const std::string& member, coro::time_point now);

  /// The stores of one group have changed their size, without the history that can be compacted for memory.
  void resized(std::uint64_t from_bytes, std::uint64_t to_bytes) { live_ += to_bytes - from_bytes; }
  /// Likewise for that history.
  void history_resized(std::uint64_t from_bytes, std::uint64_t to_bytes) { history_ += to_bytes - from_bytes; }
  /// Likewise for both together, at their full size.
  void plain_resized(std::uint64_t from_bytes, std::uint64_t to_bytes) { plain_ += to_bytes - from_bytes; }
  /// Likewise for the number of its stores.
  void recounted(std::uint64_t from, std::uint64_t to) { stores_ += to - from; }
  [[nodiscard]] std::uint64_t stored_bytes() const { return live_ + history_; }
  [[nodiscard]] std::uint64_t plain_bytes() const { return plain_; }

  /// The distance of one group's stores from their peak has changed; see replay_peak.
  void shrinkage_changed(std::uint64_t from_bytes, std::uint64_t to_bytes) { shrunk_ += to_bytes - from_bytes; }
  /// Whether the peaks of all groups together exceed the memory, and a group with these figures has its part in that.
  [[nodiscard]] bool must_forget_peak(std::uint64_t group_bytes, std::uint64_t shrunk_bytes) const;

  /// A group begins or ceases to load the keys of a snapshot. They count as stored from the beginning.
  void count_loading(bool begins) { loading_groups_ += begins ? 1 : -1; }
  [[nodiscard]] bool is_loading() const { return loading_groups_ != 0; }
  /// The capacity that the stores leave; UINT64_MAX without a limit.
  [[nodiscard]] std::uint64_t free_bytes() const;
  /// The same after the compaction of all history.
  [[nodiscard]] std::uint64_t free_bytes_without_history() const;
  /// free_bytes(), or less if a member's heap has less room.
  [[nodiscard]] std::uint64_t room_bytes() const;
  /// Whether puts are refused.
  [[nodiscard]] bool is_full() const;
  /// Whether a put must wait: for a compaction, or for the effect of a group's writes in flight, which may add so much.
  [[nodiscard]] bool must_wait(std::uint64_t growth_bytes) const;
  /// A keyspace may keep as much history as is still free. So histories share what the keys leave, and yield to keys.
  /// This figure is for values that do not pack.
  [[nodiscard]] std::uint64_t history_bytes_max() const;
  /// The same for that store, in bytes as its quota counts them.
  [[nodiscard]] std::uint64_t history_bytes_max(const kv::store& s) const;
  /// Why puts are refused; empty if they are not.
  [[nodiscard]] std::string objection() const;

  /// Counts the old versions that snapshots in progress hold beside the stores.
  [[nodiscard]] kv::spared_meter& spared() { return spared_; }
  /// Whether those versions have grown so far that snapshots should be written without pauses.
  [[nodiscard]] bool hurries_snapshots() const { return spared_ > (heap_.is_short() ? 0 : spared_bytes_max() / 8); }
  /// Whether a leader's puts should wait until the snapshots have written some of them.
  [[nodiscard]] bool delays_puts() const { return spared_ != 0 && spared_ > spared_bytes_max() / 4 * 3; }
  /// Whether they would soon exhaust this process's memory. No entry should be applied meanwhile.
  [[nodiscard]] bool is_overdrawn() const { return spared_ > spared_bytes_max(); }

 private:
  [[nodiscard]] std::uint64_t capacity_beyond(std::uint64_t bytes) const;
  [[nodiscard]] std::uint64_t spared_bytes_max() const;
  /// The limit of a history for which the memory has that much room.
  [[nodiscard]] std::uint64_t history_bytes_within(std::uint64_t room) const;

  const std::string own_name_;
  heap_pressure heap_;
  const bool is_packed_;
  std::atomic<std::uint64_t> least_limit_ = 0;
  std::atomic<std::uint64_t> volume_capacity_ = UINT64_MAX;
  std::atomic<std::uint64_t> live_ = 0;
  std::atomic<std::uint64_t> history_ = 0;
  std::atomic<std::uint64_t> plain_ = 0;
  std::atomic<std::uint64_t> stores_ = 0;
  std::atomic<std::uint64_t> shrunk_ = 0;
  std::atomic<bool> has_short_peer_ = false;
  std::atomic<bool> has_exhausted_peer_ = false;
  std::atomic<int> loading_groups_ = 0;
  std::atomic<int> oversized_groups_ = 0;
  kv::spared_meter spared_ = 0;
  mutable std::mutex mutex_;
  std::string smallest_member_;        ///< under the mutex
  std::string short_peer_;             ///< likewise
  coro::time_point peer_exhausted_at_; ///< likewise
};

} // namespace quorumd::node
