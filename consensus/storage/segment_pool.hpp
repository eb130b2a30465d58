#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/log_extent.hpp"
#include "consensus/storage/space_budget.hpp"
#include "consensus/storage/wal.hpp"
#include "consensus/storage/wal_recovery.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::storage {

/// Keeps the next segment ready for the log: filled with zeros or recycled, its beginning cleared, its name durable,
/// and the log's extent moved up to it. It also removes old segments and keeps the reserve. When the volume is full,
/// the reserve shrinks to one segment, so that a snapshot has room. This last segment becomes the log's next one when
/// the log needs it and there is no other source.
///
/// The pool prepares no segment in the space of the next snapshots while one of them is about to free the log. The log
/// then waits, which also slows down a follower, whose leader knows nothing of this volume.
///
/// step() runs on the preparation worker and does one short piece of work. Any thread may call the other functions,
/// which do not access the disk.
class segment_pool {
 public:
  segment_pool(file_system& fs, std::string directory, const wal_options& options);
  /// Takes over the segments that recovery found. Call it once, before all other functions.
  void adopt(std::uint64_t next_sequence, std::vector<segment> spares, std::vector<segment> freed);

  struct prepared {
    segment where;
    std::unique_ptr<storage::file> file;
  };
  /// The log has synced `bytes` of its segment. The pool prepares the next segment slightly faster than this one
  /// fills.
  void log_reached(std::uint64_t bytes);
  enum class need : std::uint8_t {
    to_free,     ///< the log could free other segments with the next one, and continues meanwhile
    to_continue, ///< the log waits for it
  };
  void want_segment(need why);
  /// Returns the next segment if one is ready.
  [[nodiscard]] std::optional<prepared> take();
  [[nodiscard]] bool has_ready() const;
  /// Returns a segment that was taken and not used.
  void give_back(prepared p);
  /// Frees the segment once nothing else holds it.
  void free(std::shared_ptr<const segment> s);

  /// Every segment that exists now may hold dropped entries. The pool removes these segments instead of recycling them.
  /// The erasure ends when the last of them is gone.
  void begin_erasure();
  void cancel_erasure() { clean_from_ = 0; }
  [[nodiscard]] bool is_erasing() const { return clean_from_ != 0; }
  /// The log shall free the segments below this sequence. 0 without an erasure, and while the volume is full.
  [[nodiscard]] std::uint64_t erases_below() const { return is_erasing() && accepting_puts() ? clean_from_.load() : 0; }

  [[nodiscard]] bool has_work() const;
  /// Fails only if the log cannot continue without segments. A full volume is not a failure.
  [[nodiscard]] result<void> step();

  /// A caller other than step() met a full volume and needs `needed` bytes.
  void report_no_space(const error& why, std::uint64_t needed);
  /// The log could not overwrite so many bytes of its segment. The reserve gives them up, if need be from its last
  /// segment.
  void want_blocks(const error& why, std::uint64_t bytes);
  /// Call it every second. Makes the next step measure the free space, if the log has grown or lacks space.
  void look_again();
  /// See wal::claim_space(). Returns whether the pool may have new work.
  [[nodiscard]] bool claim_space(group_id group, const space_claim& c);
  /// The log is about to record a truncation, and may need segments to free others. Returns whether it waits for one.
  [[nodiscard]] bool expect_truncation();
  [[nodiscard]] log_budget budget() const;
  [[nodiscard]] bool delays_puts() const { return delays_puts_; }
  /// Whether a single segment is worth freeing.
  [[nodiscard]] bool is_short_of_space() const;
  [[nodiscard]] bool accepting_puts() const;
  [[nodiscard]] space_status space() const;
  /// Adds the pool's own figures.
  void add_to(wal_stats& s) const;

 private:
  enum class work : std::uint8_t {
    none,
    fill,
    open_spare,
    recycle,
    create,
    remove,
    end_erasure,
    find_reserve,
    make_reserve,
    shrink_reserve,
    use_reserve,
    look,
  };
  [[nodiscard]] work choose() const; // under the mutex
  [[nodiscard]] std::size_t recyclable() const;
  [[nodiscard]] result<void> fill();
  [[nodiscard]] result<void> open_spare();
  [[nodiscard]] result<void> recycle();
  [[nodiscard]] result<void> create();
  [[nodiscard]] result<void> remove();
  [[nodiscard]] result<void> end_erasure();
  [[nodiscard]] bool is_reusable(const segment& s) const; // under the mutex
  [[nodiscard]] result<void> find_reserve();
  [[nodiscard]] result<void> make_reserve();
  [[nodiscard]] result<void> shrink_reserve();
  [[nodiscard]] result<void> use_reserve();
  [[nodiscard]] result<void> look();
  void met_full_volume(const error& why, std::uint64_t needed);
  void now_full(const error& why, std::uint64_t needed); // under the mutex
  [[nodiscard]] bool fill_due() const;                   // under the mutex
  [[nodiscard]] std::uint64_t missing_reserve() const;   // under the mutex
  [[nodiscard]] std::uint64_t prepared_bytes() const;    // under the mutex
  [[nodiscard]] std::uint64_t freed_bytes() const;       // under the mutex
  [[nodiscard]] std::uint64_t reserve_to_keep() const;   // under the mutex
  [[nodiscard]] std::uint64_t free_bytes_wanted() const; // under the mutex
  [[nodiscard]] bool may_prepare() const;                // under the mutex
  [[nodiscard]] bool keeps_last_segments() const;        // under the mutex
  [[nodiscard]] bool has_surplus_segment() const;        // under the mutex
  void release_blocks(std::uint64_t bytes);              // under the mutex
  void run_out_of_headroom();                            // under the mutex
  void publish();                                        // under the mutex
  [[nodiscard]] std::string reserve_path() const { return join(directory_, reserve_name); }
  [[nodiscard]] std::string path_of(std::uint64_t sequence) const;
  [[nodiscard]] result<std::unique_ptr<file>> make_ready(const segment& s);
  void add_spare(segment s, std::uint64_t wal_stats::* counter);

  file_system& fs_;
  const std::string directory_;
  const wal_options options_;

  // Used only by the preparation worker:
  log_extent extent_;
  std::optional<prepared> filling_file_;

  mutable std::mutex mutex_; // never held during a system call
  std::uint64_t next_sequence_ = 1;
  std::uint64_t next_taken_ = 1; ///< the sequence of the log's next segment
  std::deque<segment> spares_;   ///< prepared, to be made ready
  std::deque<prepared> ready_;
  std::vector<std::shared_ptr<const segment>> freed_;
  std::uint64_t freed_below_ = 0;             ///< the log has freed all segments below this sequence
  std::atomic<std::uint64_t> clean_from_ = 0; ///< the erasure removes all segments below it; 0: none runs
  bool filling_ = false;
  std::uint64_t filled_ = 0;             ///< bytes of the segment that is being filled
  std::uint64_t used_ = 0;               ///< bytes of the segment that the log writes
  std::optional<std::uint64_t> reserve_; ///< bytes in the reserve; nothing: not checked yet
  bool starting_ = false;                ///< the taken segment has no durable batch, so the extent must not pass it
  bool wanted_ = false;                  ///< the next segment is needed now
  bool log_waits_ = false;               ///< it is wanted, and the log cannot continue without it
  bool full_ = false;
  bool blocked_ = false;       ///< creating a segment waits for free space
  bool spare_blocked_ = false; ///< making an existing segment ready waits for free space
  bool look_ = false;
  std::uint64_t reserve_max_ = UINT64_MAX; ///< the reserve shrinks to this size once
  std::uint64_t needed_ = 0;
  std::uint64_t free_ = 0;
  space_budget budget_{options_};
  std::uint64_t logged_when_measured_ = 0;
  unsigned exhausted_s_ = 0;      ///< seconds without headroom, and without a snapshot that promises any
  unsigned futile_snapshots_ = 0; ///< they have ended since the log last had headroom
  unsigned rolls_granted_ = 0;    ///< segments for a truncation, beyond the budget
  std::string why_;
  wal_stats counters_;

  // Written under the mutex, and read without it on the path of a put:
  std::atomic<std::int64_t> headroom_ = log_budget::unlimited;
  std::atomic<std::uint64_t> logged_ = 0;
  std::atomic<bool> delays_puts_ = false;
  std::atomic<bool> is_exhausted_ = false;
};

} // namespace quorumd::storage
