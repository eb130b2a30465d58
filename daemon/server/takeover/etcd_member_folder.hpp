#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::daemon {

/// Ties quorumd's folder to one folder `member` of etcd. Each of the two folders has a copy, and so has the data
/// directory. docs/disk-format.md describes the files.
struct etcd_pairing {
  std::uint64_t id = 0;        ///< random
  std::uint64_t starts = 0;    ///< tells `member` from an earlier copy of it
  std::string database;        ///< the fingerprint of etcd's database
  std::int64_t written_ns = 0; ///< the modification time of etcd's database
  bool is_marked = true;       ///< false: `member` is read-only and has no copy
  bool is_importing = false;   ///< the node is incomplete and has never served
  bool is_copy = false;        ///< read_pairing() found a copy of the file that was written
};

/// Empty if the file does not exist.
[[nodiscard]] storage::result<std::optional<etcd_pairing>> read_pairing(storage::file_system& files,
                                                                        const std::string& path);
[[nodiscard]] storage::result<void> write_pairing(storage::file_system& files, const std::string& path,
                                                  const etcd_pairing& p);

/// etcd's folder `member`, and the mark that pairs it with a node of quorumd. quorumd never changes etcd's own files.
/// If there are none, it writes placeholders, so that the folder exists for etcd's runbooks. Blocking.
class etcd_member_folder {
 public:
  enum class content : std::uint8_t { nothing, only_log, placeholder, database };

  /// `wal_dir` is etcd's flag, and may be empty.
  etcd_member_folder(storage::file_system& files, const std::string& data_dir, const std::string& wal_dir);

  /// Reads the folder. Call it before the other functions. Fails while etcd runs there.
  [[nodiscard]] storage::result<void> look();

  [[nodiscard]] content holds() const { return content_; }
  [[nodiscard]] bool has_database() const { return content_ == content::placeholder || content_ == content::database; }
  [[nodiscard]] const std::string& database() const { return database_; }
  [[nodiscard]] const std::string& log_folder() const { return log_folder_; }
  [[nodiscard]] const std::string& mark_file() const { return mark_file_; }

  /// Empty if no node was paired with this database.
  [[nodiscard]] const std::optional<etcd_pairing>& mark() const { return mark_; }
  /// Whether the mark was made in this data directory.
  [[nodiscard]] bool is_at_home() const { return mark_ && home_ && home_->id == mark_->id; }
  /// The last pairing in this data directory.
  [[nodiscard]] const std::optional<etcd_pairing>& home() const { return home_; }
  /// Whether the database was written after it got its mark.
  [[nodiscard]] bool has_changed() const { return has_changed_; }
  /// Whether a version without marks has seen this database. It only noted a weak fingerprint, in `quorumd.origin`.
  [[nodiscard]] bool matches_origin() const { return matches_origin_; }
  /// Whether `quorumd.origin` is the only trace of quorumd.
  [[nodiscard]] bool has_only_origin() const { return matches_origin_ && !home_; }
  [[nodiscard]] bool is_newer_than_origin() const;

  /// Marks the folder with that id and count of starts. Returns the complete pairing.
  [[nodiscard]] storage::result<etcd_pairing> pair(std::uint64_t id, std::uint64_t starts);
  /// Removes the marks of that pairing if it has never started before.
  [[nodiscard]] storage::result<void> unpair(std::uint64_t id);
  [[nodiscard]] storage::result<void> forget_origin();

 private:
  [[nodiscard]] storage::result<void> look_at_database();
  [[nodiscard]] storage::result<void> look_at_marks();
  [[nodiscard]] storage::result<std::string> fingerprint();
  [[nodiscard]] storage::result<void> write_placeholders();

  storage::file_system& files_;
  const std::string folder_;
  const std::string database_;
  const std::string log_folder_;
  const std::string mark_file_;
  const std::string home_file_;
  const std::string origin_file_;

  // The findings of look().
  content content_ = content::nothing;
  std::string version_; ///< the database's transaction and size
  std::optional<etcd_pairing> mark_;
  std::optional<etcd_pairing> home_;
  bool has_changed_ = false;
  bool matches_origin_ = false;
};

/// Whether another process holds a lock on the file.
[[nodiscard]] bool is_locked(const std::string& path);

} // namespace quorumd::daemon
