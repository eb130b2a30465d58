#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_blocks.hpp"
#include "consensus/storage/storage_error.hpp"
#include "consensus/types/configuration.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::storage {

/// Maximum size of a block in a snapshot file.
inline constexpr std::size_t snapshot_block_max = std::size_t{12} * 1024 * 1024;
/// Snapshots are synced after this many bytes. So the sync of another file never has to write a whole snapshot from the
/// cache.
inline constexpr std::size_t snapshot_sync_bytes = std::size_t{256} * 1024;

/// A snapshot that etcd's clients saved from an earlier version ends with a trailer. It has padding up to a multiple of
/// the unit, with its length in the last two bytes, and the digest (SHA-256) of everything before it. snapshot_reader
/// skips the trailer.
inline constexpr std::size_t snapshot_trailer_unit = 512;
inline constexpr std::size_t snapshot_digest_bytes = 32;

/// The origin and position of a snapshot.
struct snapshot_info {
  cluster_id cluster;
  group_id group;
  snapshot_mark mark;
  std::uint64_t created_unix_ms = 0;
  bool uses_tls = false; ///< its writer did. The footer has this, because the header has no spare bytes
  /// Format 3: blocks are compressed, and the state's values may be packed. Versions before 0.8.0 cannot read it.
  bool is_packed = false;
  std::uint64_t plain_bytes = 0; ///< if it is packed: about the size that it would have otherwise. In the footer too

  friend bool operator==(const snapshot_info&, const snapshot_info&) = default;
};

/// A published snapshot.
struct snapshot_file {
  std::string path;
  snapshot_info info;
  std::uint64_t bytes = 0;
};

/// Writes a snapshot into a temporary file and publishes it when it is complete. Blocking: for the snapshot worker. If
/// it is destroyed before finish(), it removes the file. A full volume returns no_space and removes the file at once.
class snapshot_writer {
 public:
  [[nodiscard]] static result<std::unique_ptr<snapshot_writer>> create(file_system& fs, std::string directory,
                                                                       snapshot_info info);
  ~snapshot_writer();
  /// Writes one block in the caller's encoding, 1 to snapshot_block_max bytes.
  [[nodiscard]] result<void> append(std::span<const std::byte> block);
  /// From now on, a sync covers more than the largest batch of the log. So the snapshot outruns the log on a slow disk.
  void hurry();
  /// The size of the file so far.
  [[nodiscard]] std::uint64_t written_bytes() const;
  /// The size of the last block in the file.
  [[nodiscard]] std::size_t last_block_bytes() const;
  /// Writes the footer, syncs the file, renames it and syncs the directory. After that, the snapshot survives a crash.
  [[nodiscard]] result<snapshot_file> finish();

 private:
  struct state;
  explicit snapshot_writer(std::unique_ptr<state> s);
  std::unique_ptr<state> state_;
};

/// Reads a published snapshot. Blocking. It checks every block before it returns it.
class snapshot_reader {
 public:
  /// Checks the header, and that there is a footer.
  [[nodiscard]] static result<std::unique_ptr<snapshot_reader>> open(file_system& fs, const std::string& path);
  [[nodiscard]] static result<std::unique_ptr<snapshot_reader>> open(std::unique_ptr<file> f);
  /// The same for a snapshot of format version 1, whose blocks have no sections.
  [[nodiscard]] static result<std::unique_ptr<snapshot_reader>> open_first_version(file_system& fs,
                                                                                   const std::string& path);
  ~snapshot_reader();
  [[nodiscard]] const std::string& path() const;
  [[nodiscard]] const snapshot_info& info() const;
  [[nodiscard]] std::uint64_t bytes() const;
  /// The offset in the file where next() continues.
  [[nodiscard]] std::uint64_t position() const;
  /// Like position(), as if no block were compressed. So it measures the work of reading them.
  [[nodiscard]] std::uint64_t decompressed_position() const;
  /// Reads the whole file and checks every checksum and count. After that, next() starts at the first block.
  [[nodiscard]] result<void> verify();
  /// Lets next() start at the first block.
  void rewind();
  /// Reads the next block. Returns false after the last one, when the footer's count and checksum are right too. A
  /// damaged or missing block returns `corrupt` with path and offset.
  [[nodiscard]] result<bool> next(std::vector<std::byte>& block);
  /// Like next(), but leaves the block of a packed snapshot to a block_decompressor.
  [[nodiscard]] result<bool> next_stored(std::vector<std::byte>& block);
  /// Skips blocks until it has read about `bytes_max`, with the checks of next_stored(). Returns false after the last
  /// one.
  [[nodiscard]] result<bool> check_on(std::size_t bytes_max);
  /// Whether next() has returned every block, so the file is whole.
  [[nodiscard]] bool ended() const;
  /// Reads the file's raw bytes, to send them to another node. Returns their number, 0 at the end.
  [[nodiscard]] result<std::size_t> read_raw(std::uint64_t offset, std::span<std::byte> into);
  /// Walks over the blocks without reading them. Must be destroyed before the reader.
  [[nodiscard]] block_walk blocks();

 private:
  struct state;
  explicit snapshot_reader(std::unique_ptr<state> s);
  [[nodiscard]] static result<std::unique_ptr<snapshot_reader>> open(result<std::unique_ptr<file>> f,
                                                                     std::uint32_t version);
  std::unique_ptr<state> state_;
};

/// Assigns the snapshot to another cluster: checks all of it, writes a new file, and publishes it in place of the old
/// one. Blocking.
[[nodiscard]] result<void> move_snapshot(file_system& fs, const std::string& directory, const snapshot_file& of,
                                         cluster_id cluster);

/// Receives a snapshot's bytes from another node, in order, in a temporary file. Blocking. A transfer can be resumed,
/// also after a restart: create() finds the part that has arrived. Everything is checked before the snapshot is
/// published, so damage by a crash does no harm. A group has one such file, and create() removes files for other
/// snapshots.
class snapshot_receiver {
 public:
  /// `index` and `term` are the sender's claim. `bytes` is the size of the whole file.
  [[nodiscard]] static result<std::unique_ptr<snapshot_receiver>> create(file_system& fs, std::string directory,
                                                                         cluster_id cluster, group_id group,
                                                                         log_index index, quorumd::term term,
                                                                         std::uint64_t bytes);
  ~snapshot_receiver();
  /// The offset of the next chunk.
  [[nodiscard]] std::uint64_t received() const;
  [[nodiscard]] bool complete() const;
  /// Skips bytes that were received before. A chunk that starts after received() is `corrupt`. Any other error here or
  /// below, except a crash, removes the temporary file, and the transfer starts again. The reason: after a failed sync,
  /// cached data must never count as durable.
  [[nodiscard]] result<void> write(std::uint64_t offset, std::span<const std::byte> chunk);
  /// Call it when everything has arrived. Makes the file durable, checks cluster, group, index and term, and opens it.
  /// The caller then builds the state from it and reads every block to the end. That completes the check.
  [[nodiscard]] result<std::unique_ptr<snapshot_reader>> seal();
  /// Publishes the file after seal()'s reader has read all of it, like finish() of a writer.
  [[nodiscard]] result<snapshot_file> publish(const snapshot_reader& whole);
  /// Cancels the transfer and removes the file.
  void abandon();

 private:
  struct state;
  explicit snapshot_receiver(std::unique_ptr<state> s);
  std::unique_ptr<state> state_;
};

/// The published snapshots of the group, newest first. Index and term come from the file names. The rest of the info is
/// empty, and nothing is checked. Empty if the directory does not exist.
[[nodiscard]] result<std::vector<snapshot_file>> list_snapshots(file_system& fs, const std::string& directory,
                                                                group_id group);
/// The groups that have a published snapshot, ascending.
[[nodiscard]] result<std::vector<group_id>> snapshot_groups(file_system& fs, const std::string& directory);

struct newest_snapshot_result {
  std::optional<snapshot_file> newest; ///< whole and checked
  std::vector<error> damaged;          ///< newer ones that were skipped; the daemon logs them
  log_index damaged_index;             ///< index of the newest damaged one
};
/// Reports the bytes read so far, and the size of the file.
using snapshot_progress = std::function<void(std::uint64_t done, std::uint64_t total)>;
/// Returns the newest whole snapshot of the group.
[[nodiscard]] result<newest_snapshot_result> newest_snapshot(file_system& fs, const std::string& directory,
                                                             group_id group, const snapshot_progress& progress = {});
/// Reads a file to its end. `corrupt` means that the file is damaged.
using snapshot_check = std::function<result<void>(snapshot_reader&)>;
/// Like newest_snapshot(), for a caller that reads the blocks anyway.
[[nodiscard]] result<newest_snapshot_result> read_newest_snapshot(file_system& fs, const std::string& directory,
                                                                  group_id group, const snapshot_check& check);

/// Opens the group's newest snapshot with a whole header and footer. Reads nothing else of it.
[[nodiscard]] result<std::unique_ptr<snapshot_reader>>
open_newest_snapshot(file_system& fs, const std::string& directory, group_id group);
/// Removes the group's snapshots below the index, and unfinished transfers up to it. Returns the number of removed
/// snapshots.
[[nodiscard]] result<std::size_t> remove_snapshots_below(file_system& fs, const std::string& directory, group_id group,
                                                         log_index keep);
/// Removes unfinished transfers of the group: all up to the index `passed`, and all but the newest of the others. The
/// newest may be resumed. Returns its index; 0 if none is left.
[[nodiscard]] result<log_index> remove_received(file_system& fs, const std::string& directory, group_id group,
                                                log_index passed);
/// Removes the files of unfinished writers, and old unfinished transfers. For each group, it keeps the newest transfer
/// if that is newer than the group's published snapshots. Call it at start, before any writer exists.
[[nodiscard]] result<void> remove_unfinished_snapshots(file_system& fs, const std::string& directory);

} // namespace quorumd::storage
