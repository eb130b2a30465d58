#pragma once

#include "consensus/storage/storage_error.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace quorumd::storage {

/// The interface to the disk, at the level of system calls. Production uses posix_files. The simulator and the tests
/// use a disk in memory that loses unsynced data. This module accesses the disk only through this interface, and keeps
/// nothing across a restart except on disk. Calls block. Any thread may use a file, and several threads may read one at
/// the same time.
class file {
 public:
  file() = default;
  file(const file&) = delete;
  file& operator=(const file&) = delete;
  /// Closes the file. Unsynced data may be lost.
  virtual ~file() = default;

  [[nodiscard]] virtual const std::string& path() const = 0;
  /// Reads from the offset until the buffer is full or the file ends. Returns the number of bytes.
  [[nodiscard]] virtual result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) = 0;
  /// Writes all bytes. The file grows if needed. A full volume, a quota and a limit on file sizes all return no_space.
  [[nodiscard]] virtual result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) = 0;
  /// Makes all earlier writes durable (fdatasync: including the size, not the name). After a failure, the content of
  /// the disk is unknown, and a later success proves nothing.
  [[nodiscard]] virtual result<void> sync() = 0;
  /// Has the effect of write() and sync(), in one system call and past the page cache. Returns false without any effect
  /// if that is not possible. Offset, size and address must be multiples of 4 KiB.
  [[nodiscard]] virtual result<bool> write_through(std::uint64_t /*offset*/, std::span<const std::byte> /*blocks*/) {
    return false;
  }
  [[nodiscard]] virtual result<void> truncate(std::uint64_t bytes) = 0;
  /// Sets the file's size and allocates its blocks without writing them. Returns no_space if there are not enough.
  [[nodiscard]] virtual result<void> allocate(std::uint64_t bytes) = 0;
  [[nodiscard]] virtual result<std::uint64_t> size() = 0;
};

/// Holds the lock until it is destroyed.
class file_lock {
 public:
  virtual ~file_lock() = default;
};

class file_system {
 public:
  enum class mode : std::uint8_t {
    read,     ///< must exist; read only
    write,    ///< must exist; read and write
    create,   ///< must not exist
    truncate, ///< created, or emptied if it exists
  };

  virtual ~file_system() = default;
  [[nodiscard]] virtual result<std::unique_ptr<file>> open(const std::string& path, mode m) = 0;
  /// Renames a file atomically and replaces an existing one. Durable after sync_directory() of the directory.
  [[nodiscard]] virtual result<void> rename(const std::string& from, const std::string& to) = 0;
  /// Removes a file. Returns not_found if it does not exist.
  [[nodiscard]] virtual result<void> remove(const std::string& path) = 0;
  /// Makes creations, renames and removals in the directory durable.
  [[nodiscard]] virtual result<void> sync_directory(const std::string& path) = 0;
  /// The names in the directory, sorted, without `.` and `..`.
  [[nodiscard]] virtual result<std::vector<std::string>> list(const std::string& path) = 0;
  /// Creates the directory and its missing parents durably. Succeeds if it exists.
  [[nodiscard]] virtual result<void> make_directory(const std::string& path) = 0;
  /// Creates the file if needed and locks it against other processes. The error `locked` names the holder's pid if
  /// known.
  [[nodiscard]] virtual result<std::unique_ptr<file_lock>> lock(const std::string& path) = 0;
  /// Free bytes on the path's volume for an unprivileged process.
  [[nodiscard]] virtual result<std::uint64_t> free_bytes(const std::string& path) = 0;
};

/// Reads exactly that many bytes. A shorter file is `corrupt`.
[[nodiscard]] result<void> read_exactly(file& f, std::uint64_t offset, std::span<std::byte> into);
/// Reads a whole small file. One with more than `bytes_max` bytes is `corrupt`.
[[nodiscard]] result<std::vector<std::byte>> read_small_file(file_system& fs, const std::string& path,
                                                             std::size_t bytes_max);
/// Creates or replaces a small file durably. After a crash, the old or the new content is complete.
[[nodiscard]] result<void> replace_file(file_system& fs, const std::string& path, std::span<const std::byte> content);
/// The file that replace_file() fills and then renames. It reuses one that exists.
[[nodiscard]] std::string temporary_of(const std::string& path);
/// Joins the two with one slash.
[[nodiscard]] std::string join(const std::string& directory, const std::string& name);
/// The directory of the file; `.` for a bare name.
[[nodiscard]] std::string parent_of(const std::string& path);

} // namespace quorumd::storage
