#pragma once

#include "tests/sim/scheduler.hpp"
#include "tests/sim/sim_files.hpp"
#include "tests/support/memory_files.hpp"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>

namespace quorumd::sim {

/// The disk of one node, which survives crashes. Adds faults from the seed to the tests' disk in memory.
class sim_disk {
 public:
  sim_disk(scheduler& s, std::uint64_t owner, prng p);
  sim_disk(const sim_disk&) = delete;
  sim_disk& operator=(const sim_disk&) = delete;

  /// The node's view of the disk.
  [[nodiscard]] sim_files& files() { return seen_; }

  /// From now on, every call fails and has no effect.
  void freeze() { files_.freeze(); }
  /// Freezes the disk before its n-th effect from now, and calls f.
  void freeze_after(std::uint64_t effects, std::function<void()> f);
  /// Restores the power. Unsynced data is lost or incomplete, and the disk works again.
  void recover();
  /// Sets a function that is called when names in the log's directory became durable, before anything else changes.
  void set_on_named(std::function<void()> f) { on_named_ = std::move(f); }
  /// Sets a function that is called for each write to a segment of the log that has become durable.
  void set_on_logged(std::function<void(std::span<const std::byte>)> f) { on_logged_ = std::move(f); }
  /// Sets a function that is called with an unfinished snapshot that is still there when its group begins another one.
  void set_on_leak(std::function<void(const std::string&)> f) { on_leak_ = std::move(f); }
  /// The time of the last change or sync of a segment.
  [[nodiscard]] coro::time_point logged_at() const { return logged_at_; }
  /// Replaces the disk by an empty one.
  void wipe() { files_.wipe(); }
  /// The n-th sync from now fails, and its data never becomes durable, although the cache still shows it.
  void fail_sync_after(std::uint64_t syncs) { failing_sync_ = syncs; }
  void set_capacity(std::uint64_t bytes) { files_.set_capacity(bytes); }
  /// Cancels planned faults.
  void calm() { freeze_in_ = failing_sync_ = 0; }
  [[nodiscard]] std::uint64_t used_bytes() const { return files_.used_bytes(); }
  /// All bytes that were read or written so far.
  [[nodiscard]] std::uint64_t moved_bytes() const { return moved_bytes_; }
  [[nodiscard]] std::uint64_t written_bytes() const { return written_bytes_; }
  /// Lets tests change the content.
  [[nodiscard]] testing::memory_files& memory() { return files_; }

  [[nodiscard]] std::uint64_t unsynced_bytes_lost() const {
    return files_.count().sectors_lost * testing::memory_files::sector_bytes;
  }
  [[nodiscard]] std::uint64_t torn_writes() const { return files_.count().writes_torn; }
  [[nodiscard]] std::uint64_t failed_syncs() const { return failed_syncs_; }

 private:
  testing::memory_files::fault before(const testing::memory_files::operation& o);
  void find_leak(const std::string& created) const;

  scheduler& clock_;
  std::uint64_t owner_;
  prng random_;
  testing::memory_files files_;
  sim_files seen_{files_};
  std::uint64_t freeze_in_ = 0; ///< 0: not planned
  std::function<void()> on_freeze_;
  std::function<void()> on_named_;
  std::function<void(std::span<const std::byte>)> on_logged_;
  std::function<void(const std::string&)> on_leak_;
  coro::time_point logged_at_;
  bool named_ = false; ///< and nothing has changed since
  std::uint64_t moved_bytes_ = 0;
  std::uint64_t written_bytes_ = 0;
  std::uint64_t failing_sync_ = 0; ///< 0: not planned
  std::uint64_t failed_syncs_ = 0;
};

} // namespace quorumd::sim
