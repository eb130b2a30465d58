#pragma once

#include "consensus/raft/ready.hpp"
#include "consensus/storage/file.hpp"
#include "consensus/storage/storage_error.hpp"
#include "consensus/types/configuration.hpp"
#include "consensus/types/entry.hpp"
#include "consensus/types/log_position.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "metrics/histogram.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::storage {

struct wal_options {
  std::size_t segment_bytes = std::size_t{64} * 1024 * 1024; ///< a multiple of 4 KiB, at least 16 KiB
  /// Maximum bytes of writes in one batch. A larger write gets its own batch.
  std::size_t batch_bytes_max = std::size_t{4} * 1024 * 1024;
  /// Bytes that may wait for the disk before has_room() returns false.
  std::size_t queued_bytes_max = std::size_t{64} * 1024 * 1024;
  /// Disk space that is kept in a file for the time when the volume is full. One segment of it is for the log, so that
  /// votes, deletes and compaction continue while puts are refused. The rest is for a snapshot, which frees log
  /// segments.
  std::size_t reserve_bytes = std::size_t{128} * 1024 * 1024;
  /// A start leaves this much of the volume free if it can. XFS creates no file, not even a socket, without some space.
  std::size_t start_room_bytes = 0;
  /// Number of freed segments that are kept for reuse. Others are removed.
  std::size_t recycle_keep = 2;
  /// The log may use this many segments more than twice the size of its live entries. Above that, it moves the live
  /// entries of the oldest segment to its end. So an idle group cannot keep the segments that other groups fill.
  std::size_t slack_segments = 4;
  /// The owner of this group fetches lost data again. So the log opens without the group's snapshot, and with damaged
  /// payloads in its entries. Reading such an entry fails. 0: none.
  group_id refetched{};
};

/// This group needs no snapshot: its owner drops entries once it needs them no more.
inline constexpr group_id journal_group{std::uint64_t{1} << 63};

/// The data that one raft::ready wants to persist for a group.
struct write {
  group_id group;
  raft::write_number number;
  std::optional<hard_state> hard;
  /// The log starts again after this mark. Its old content is void, and `entries` follow the mark.
  std::optional<snapshot_mark> install;
  /// Overwrites the log from the index of the first entry on. Dense and ascending.
  std::vector<entry> entries;
  /// An index that is known to be committed. It never exceeds the log's end after this write. 0: unknown.
  log_index commit;
};

/// Receives results. Called on the loop that the group was attached with.
class completion {
 public:
  virtual ~completion() = default;
  /// All writes of the group up to this number are durable.
  virtual void wal_persisted(group_id group, raft::write_number up_to) = 0;
  /// A write or a sync of the log failed, so the content of the disk is unknown. Called once. The log persists nothing
  /// afterwards and does not retry. The daemon ends.
  virtual void wal_failed(const error& why) = 0;
};

/// The log's content for a group at the start, aligned with its newest snapshot.
struct recovered_group {
  group_id group;
  hard_state hard;
  snapshot_mark start;               ///< the kept entries follow it; index 0 without members if the log is complete
  snapshot_mark snapshot;            ///< the newest mark known to have a durable snapshot; at least `start`
  std::vector<term_run> runs;        ///< the terms of the entries after the start
  std::vector<entry> configurations; ///< the entries of kind `members` after the start, ascending
  log_index last;                    ///< start.index if there are no entries
  log_index commit;                  ///< between start.index and last
  /// If set, the log has lost its end, and the group may have acknowledged entries up to here. It stays set across
  /// restarts, until the log reaches this position again.
  log_position lost{};
};

/// The newest whole snapshot of a group on this disk.
struct group_snapshot {
  group_id group;
  snapshot_mark mark;
};

/// Reports the progress of recovery, in bytes of the log.
using recovery_progress = std::function<void(std::uint64_t done, std::uint64_t total)>;

/// An entry whose payload is damaged on disk. Its header is whole: it identifies the entry and contains the payload's
/// checksum.
struct lost_entry {
  std::string path;         ///< the segment
  std::uint64_t offset = 0; ///< offset of the entry in the file
  entry_header header;
};
/// Repairs the entry with a copy from another member. Writes it durably to its old place if it is the same: its header
/// must equal the one on this disk, and its payload must match the checksum. Returns whether that was so. Blocks.
[[nodiscard]] result<bool> restore_entry(file_system& fs, const lost_entry& lost, const entry& found);
/// Recovery calls this to restore entries that it needs. `why` is the error that it would return otherwise.
using entry_repair = std::function<result<void>(std::span<const lost_entry> lost, const error& why)>;

/// Damage has destroyed the end of the log, with entries that may have been acknowledged.
struct lost_end {
  error why;                    ///< says what is damaged, without advice
  bool is_known = false;        ///< false: the log cannot tell how far it reached, or which groups it had
  std::vector<group_id> groups; ///< those that have lost entries
};
/// Recovery calls this before it cuts off such an end. An error says why the owner cannot get the entries again; the
/// recovery then fails, and changes no file.
using end_repair = std::function<result<void>(const lost_end&)>;

struct wal_stats {
  std::uint64_t batches = 0;
  std::uint64_t writes = 0;
  std::uint64_t syncs = 0;      ///< syncs of the log, not of prepared segments
  std::uint64_t seal_syncs = 0; ///< seals that were written durably
  std::uint64_t segments_opened = 0;
  std::uint64_t segments_prepared = 0; ///< written in full with zeros
  std::uint64_t segments_recycled = 0;
  std::uint64_t segments_removed = 0;
  std::uint64_t moved_bytes = 0; ///< live entries that were moved to the end of the log
  std::uint64_t queued_bytes = 0;
  coro::duration backlog{}; ///< about how long a write waits until it is durable
  std::uint64_t times_full = 0;
  std::uint64_t disk_bytes = 0; ///< segments in use, prepared and freed, and the reserve
  // Figures of the recovery:
  std::uint64_t recovered_batches = 0;
  std::uint64_t torn_batches = 0; ///< incomplete ends of the log that were cut off
};

/// Duration of disk operations in nanoseconds, and the size of their batches.
struct log_metrics {
  metrics::histogram queue;        ///< the oldest write of each batch, from submit() until the worker took it
  metrics::histogram write;        ///< the system call that writes a batch
  metrics::histogram sync;         ///< the system call that syncs a batch
  metrics::histogram batch_writes; ///< writes in a batch
  metrics::histogram batch_bytes;
  metrics::histogram prepare; ///< a step that prepares a segment or reads old entries
};

struct space_status {
  bool accepting_puts = true;
  std::string volume;             ///< the directory on the full volume
  std::uint64_t needed_bytes = 0; ///< free space needed before puts are accepted again
  std::uint64_t free_bytes = 0;   ///< at the last check
  std::string message;            ///< explains the state to the operator; empty while puts are accepted
};

/// Whether a group will truncate its log, even if no further write becomes durable. The log waits for that instead of
/// taking the space of the next snapshots. A later value is a stronger promise.
enum class log_relief : std::uint8_t {
  none,
  if_snapshot_fits, ///< the last snapshot has failed, and the next attempt comes after a pause
  soon,
};

/// A group's share of the log's volume.
struct space_claim {
  std::uint64_t snapshot_bytes = 0; ///< about the size of its next snapshot
  std::uint64_t written_bytes = 0;  ///< the part of it that is on the volume already
  std::uint64_t interval_bytes = 0; ///< its log between two snapshots; freed segments of that size are kept for reuse
  bool is_writing = false;          ///< that snapshot is in progress
  log_relief relief = log_relief::none;
  /// The group's puts do not stop when this volume is full. So the log keeps the space that it needs to free itself.
  bool is_follower = false;
};

/// How far the log is from the space of the next snapshots.
struct log_budget {
  static constexpr std::int64_t unlimited = std::int64_t{1} << 60;
  std::int64_t headroom_bytes = unlimited; ///< the log may grow by that much before puts wait; negative beyond that
  std::uint64_t logged_bytes = 0;          ///< by all groups since the start
  std::uint64_t segment_bytes = 0;
  bool is_exhausted = false; ///< the volume is full or about to be: groups should keep no entry that a snapshot covers
};

/// Returns the newest snapshot of each group, and may wait for them. It may be called several times.
using snapshot_lookup = std::function<result<std::span<const group_snapshot>>()>;

/// The durable log of a node, shared by all groups. All writes that arrive during a sync form the next batch (group
/// commit). Batch N+1 is written only after batch N is synced. docs/disk-format.md describes the files.
///
/// open() recovers the log and blocks. start() then runs it on a home loop and two workers. The groups may live on
/// several loops. Unless noted otherwise, any loop may call the functions below, and they do not block.
class wal {
 public:
  /// Recovers the log in the directory, which is created if missing. Cuts off an incomplete end. Refuses damage before
  /// the end: `corrupt` with file, offset, group and index. Aligns each group with its newest snapshot. Copies the last
  /// batch into a new, synced segment before it returns, because the node may not vote or acknowledge earlier. `fs` and
  /// `random` must outlive the log.
  ///
  /// If only payloads of entries are damaged, recovery drops obsolete entries, starts after entries that a snapshot
  /// covers, and calls `repair` for the others. Repaired entries are written to their old place.
  ///
  /// A damaged end is cut off only if `refetch` agrees. Terms and votes survive that, and recovered() says what each
  /// group lacks.
  [[nodiscard]] static result<std::unique_ptr<wal>>
  open(file_system& fs, std::string directory, wal_options options, coro::entropy& random,
       std::span<const group_snapshot> snapshots = {}, const recovery_progress& progress = {},
       const entry_repair& repair = {}, const end_repair& refetch = {});
  /// Likewise, while another thread loads the snapshots. It asks for them after it has read the log, and before it
  /// writes.
  [[nodiscard]] static result<std::unique_ptr<wal>> open_beside(file_system& fs, std::string directory,
                                                                wal_options options, coro::entropy& random,
                                                                const snapshot_lookup& snapshots,
                                                                const recovery_progress& progress,
                                                                const entry_repair& repair, const end_repair& refetch);
  wal(const wal&) = delete;
  wal& operator=(const wal&) = delete;
  /// No worker may still have a job: either stop() has ended, or the simulator ran or dropped all jobs.
  ~wal();

  /// Sorted by group.
  [[nodiscard]] const std::vector<recovered_group>& recovered() const;
  /// Damage on the disk that was ignored, because the log does not need the damaged part.
  [[nodiscard]] const std::vector<error>& damage() const;

  /// Call it once, before attach(). `home` runs the log's bookkeeping. `log` writes the batches. `prepare` prepares and
  /// recycles segments in short steps, and reads old entries in between. In production, the workers must differ.
  void start(coro::loop& home, coro::worker& log, coro::worker& prepare, const coro::clock& clock);
  /// Call it once for each group, before its first submit(). The completion must live until detach() or the end of the
  /// log.
  void attach(group_id group, coro::loop& loop, completion& c);
  /// Call it on the group's loop. Its completion is not called afterwards.
  void detach(group_id group);
  /// Runs on the home loop, in the daemon's task group. It measures the free space every second, while the log
  /// grows or lacks space. Ends by cancellation.
  [[nodiscard]] coro::task<void> run_space_watch();
  /// Runs likewise. Seals the log durably whenever it has been idle for half a second.
  [[nodiscard]] coro::task<void> run_seals();
  /// Call it on the home loop, after the last submit(). Returns when all writes are durable and sealed, or the log
  /// failed, and no worker has a job.
  [[nodiscard]] coro::task<void> stop();

  // --- on the path of a request -----------------------------------------------------------------------------------
  /// Never blocks and never refuses, so call has_room() before accepting a request. Replaces `w.entries` by an empty
  /// vector of an earlier write, to reuse its memory. After a failure it has no effect.
  void submit(write&& w);
  /// Whether less than queued_bytes_max waits for the disk.
  [[nodiscard]] bool has_room() const;
  /// A durable snapshot covers everything up to mark.index, here or at a peer that the next start can ask. The group's
  /// log may start at `keep_from`, at most mark.index + 1. One of the next batches makes this durable. After that,
  /// segments that no group needs are recycled.
  void truncate_prefix(group_id group, snapshot_mark mark, log_index keep_from);

  /// Call it on the group's loop. Reads durable entries from `first` on and checks their checksums. Returns at least
  /// one entry, none after `last`, and no more than fit into bytes_max. Returns `compacted` if the log does not hold
  /// `first`.
  [[nodiscard]] coro::task<result<std::vector<entry>>> read(group_id group, log_index first, log_index last,
                                                            std::size_t bytes_max);

  /// The same, but blocking. Only before start().
  [[nodiscard]] result<std::vector<entry>> read_now(group_id group, log_index first, log_index last,
                                                    std::size_t bytes_max);

  /// Bytes on disk that the group logged after the entry at `index`, including headers, padding and overwritten
  /// entries. 0 if the entry is not durable yet or unknown. Slightly more if the entry was written together with later
  /// ones.
  [[nodiscard]] std::uint64_t logged_since(group_id group, log_index index) const;
  /// The lowest kept index from which on the group logged at most `bytes`; one after the last index if there is none.
  [[nodiscard]] log_index first_within(group_id group, std::uint64_t bytes) const;

  // --- erasure ----------------------------------------------------------------------------------------------------
  /// Whether the log has durably dropped the group's entries up to the index. Its files may still hold their bytes.
  [[nodiscard]] bool has_dropped(group_id group, log_index index) const;
  /// Removes the bytes of all dropped entries: moves the live entries to new files, and deletes all older files.
  /// run_space_watch() starts that. Returns a number for has_erased(). A restart forgets the request.
  [[nodiscard]] std::uint64_t erase_dropped();
  [[nodiscard]] bool has_erased(std::uint64_t pass) const;
  /// The free space that an erasure needs.
  [[nodiscard]] std::uint64_t erasure_bytes() const;

  // --- space ------------------------------------------------------------------------------------------------------
  /// False while the volume is full. The daemon then refuses puts and continues with everything else.
  [[nodiscard]] bool accepting_puts() const;
  /// Keeps space for the group's next snapshot; see space_budget. Call it whenever the claim changes. If the log has
  /// used up its headroom and no snapshot frees any, the volume counts as full.
  void claim_space(group_id group, const space_claim& c);
  /// Takes no lock.
  [[nodiscard]] log_budget budget() const;
  /// Whether puts should wait for a snapshot's progress. False while they are refused. Takes no lock.
  [[nodiscard]] bool delays_puts() const;
  [[nodiscard]] space_status space() const;
  /// Whether the log waits for free space. Until then, no later write becomes durable.
  [[nodiscard]] bool waits_for_room() const;
  /// A snapshot met a full disk. The log refuses puts and frees the reserve, so that the snapshot can be tried again.
  void report_no_space(const error& why);

  /// Whether a group has yet to get the entries of a lost end again; see recovered_group::lost.
  [[nodiscard]] bool lacks_entries() const;
  [[nodiscard]] bool failed() const;
  [[nodiscard]] wal_stats stats() const;
  [[nodiscard]] log_metrics metrics() const;

 private:
  class impl;
  explicit wal(std::unique_ptr<impl> i);
  std::unique_ptr<impl> impl_;
};

} // namespace quorumd::storage
