#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/storage_error.hpp"
#include "consensus/types/ids.hpp"
#include "coro/entropy.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::storage {

/// The owner of a data directory. It is written when the directory is created. Only move_to(), promise() and
/// note_beginning() change it.
struct identity {
  cluster_id cluster;
  std::string cluster_name;
  node_id node;
  std::string node_name;
  quorumd::incarnation incarnation; ///< random, drawn at creation; a wiped directory gets another one
  bool created = false;             ///< whether this open() created the directory
  /// For a node that joined a cluster: what the cluster told it, in the owner's encoding. Not compared.
  std::vector<std::byte> beginning;
  term beginning_term;           ///< the term in which the node joined
  std::uint32_t promised_us = 0; ///< the longest promise that this node ever made to help no other leader. Not compared

  friend bool operator==(const identity&, const identity&) = default;
};

/// The data directory of a node: `LOCK`, `identity`, `wal/`, `snapshots/`, and `corrupt` if the state is
/// (read_corruption_marker()). This object holds the lock.
class data_directory {
 public:
  /// Opens the directory, or creates it if it is missing or empty. Checks that an existing one belongs to that cluster
  /// and node. The incarnation is not compared, nor is the number of the cluster if none is expected. Errors: `locked`
  /// (names the other process if known), `foreign` (another cluster, node or format version; says what to do),
  /// `corrupt`, `no_space`, `io`. A new directory gets its identity after `fill` succeeded. If `fill` fails or is
  /// interrupted, the directory does not count as a data directory. A member that waits to join has opened its admin
  /// socket already, so the directory may hold `socket`, a relative path.
  [[nodiscard]] static result<std::unique_ptr<data_directory>> open(file_system& fs, std::string path,
                                                                    const identity& expected, coro::entropy& random,
                                                                    const std::function<result<void>()>& fill = {},
                                                                    const std::string& socket = {});

  [[nodiscard]] const storage::identity& identity() const { return identity_; }
  /// Returns `foreign` if the cluster has another number.
  [[nodiscard]] result<void> check_cluster(const storage::identity& expected) const;
  /// Durably assigns the directory to another cluster. Nothing else changes.
  [[nodiscard]] result<void> move_to(file_system& fs, cluster_id cluster);
  /// Durably records the duration that the owner is about to promise, if it exceeds all earlier ones.
  [[nodiscard]] result<void> promise(file_system& fs, std::uint32_t us);
  /// Durably records what the cluster told the node when it joined, if that changed.
  [[nodiscard]] result<void> note_beginning(file_system& fs, std::vector<std::byte> beginning);
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string wal_directory() const { return join(path_, "wal"); }
  [[nodiscard]] std::string snapshot_directory() const { return join(path_, "snapshots"); }

 private:
  data_directory(std::string path, std::unique_ptr<file_lock> lock, storage::identity i)
      : path_(std::move(path))
      , lock_(std::move(lock))
      , identity_(std::move(i)) {}

  std::string path_;
  std::unique_ptr<file_lock> lock_;
  storage::identity identity_;
};

/// Reads the identity without the lock. For tools.
[[nodiscard]] result<identity> read_identity(file_system& fs, const std::string& path);

/// The private key of a HotStuff member. It has the first name until the directory has an identity. So a key that may
/// have voted never passes for a new one.
inline constexpr const char* new_key_name = "new.key";
inline constexpr const char* member_key_name = "member.key";
/// Writes the new key durably into a missing or empty directory.
[[nodiscard]] result<void> write_new_key(file_system& fs, const std::string& path, const std::string& text);
/// Whether the directory belongs to a HotStuff member.
[[nodiscard]] bool has_member_key(file_system& fs, const std::string& path);

/// The content of the file `corrupt`: the reason why the state in the directory is corrupt. Empty if it is not.
[[nodiscard]] result<std::string> read_corruption_marker(file_system& fs, const std::string& path,
                                                         group_id group = group_id(1));
/// Writes that file durably.
[[nodiscard]] result<void> write_corruption_marker(file_system& fs, const std::string& path, const std::string& why,
                                                   group_id group = group_id(1));

/// Whether the file `diverged` exists: the group's log has committed entries that the cluster's leader lacks.
[[nodiscard]] result<bool> has_diverged(file_system& fs, const std::string& path, group_id group);
/// Creates that file durably. It is empty, so it needs no space.
[[nodiscard]] result<void> mark_diverged(file_system& fs, const std::string& path, group_id group);
/// Removes it durably, together with the file `corrupt`. Without it, nothing changes.
[[nodiscard]] result<void> clear_diverged(file_system& fs, const std::string& path, group_id group);

} // namespace quorumd::storage
